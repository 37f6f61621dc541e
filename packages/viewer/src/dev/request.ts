import type { DevRoutes } from './dev-report.ts';

export type Reply<Result> =
  | { readonly result: Result; readonly error?: undefined }
  | { readonly result?: undefined; readonly error: string };

/** Sends a request with the token from the page's URL. It never rejects. */
export async function request<Name extends keyof DevRoutes>(
  name: Name,
  body: Parameters<DevRoutes[Name]>[0],
): Promise<Reply<ReturnType<DevRoutes[Name]>>> {
  try {
    const headers = { authorization: `Bearer ${location.hash.slice(1)}` };
    const response = await fetch(name, { method: 'POST', headers, body: JSON.stringify(body) });
    return await response.json();
  } catch {
    return {
      error:
        'The development server does not answer. Start npx seedraft dev again, and open the link that it prints.',
    };
  }
}

/** Sends a request that has no result, and shows its error. */
export async function act<Name extends 'choose' | 'effect'>(
  name: Name,
  body: Parameters<DevRoutes[Name]>[0],
): Promise<void> {
  const { error } = await request(name, body);
  if (error !== undefined) alert(error);
}
