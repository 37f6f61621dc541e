/** Formats the report of a campaign in each form that a command is going to write. */
import { campaignJson } from './campaign-json.ts';
import type { CampaignReport } from './campaign-report.ts';
import { campaignText } from './campaign-text.ts';
import { annotations, stepSummary } from './github.ts';

export interface PublishFlags {
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly junit?: string;
}

export interface Publication {
  readonly exit: number;
  /** The report as text, or as an object with `--json`. */
  readonly output: string | object;
  readonly junit: { readonly file: string; readonly xml: string } | null;
  readonly github: { readonly annotations: readonly string[]; readonly summary: string } | null;
}

export async function publicationOf(
  report: CampaignReport,
  { json, verbose = false, junit: file }: PublishFlags,
): Promise<Publication> {
  const isOnGithub = process.env.GITHUB_ACTIONS === 'true';
  return {
    exit: report.verdict.exit,
    output: json ? campaignJson(report) : campaignText(report, verbose),
    junit: file === undefined ? null : { file, xml: (await import('./junit.ts')).junitXml(report) },
    github: isOnGithub ? { annotations: annotations(report), summary: stepSummary(report) } : null,
  };
}
