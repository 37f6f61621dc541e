import { useState } from 'react';
import { useLive } from 'seedraft/react';
import { client, explain } from './client.ts';

type Links = Awaited<ReturnType<typeof client.queries.tagged>>['links'];

interface Props {
  tag: string;
  before?: number;
  /** Gives a vote, or takes it back. It is null for a visitor. */
  vote: ((id: number, isFor: boolean) => unknown) | null;
}

/** One page of links. "More" fixes its lower bound, which is the upper bound of the next page. */
export function LinkList({ tag, before, vote }: Props) {
  // The links from the moment of the click stay on the screen while the bounded query loads.
  const [clicked, setClicked] = useState<Links>([]);
  const from = clicked.at(-1)?.id;
  const { data, error } = useLive(client.live.tagged, { tag, before, from });
  const { data: voted = [] } = useLive(vote && client.live.voted, { tag, before, from });
  if (error) return <p role="alert">{explain(error)}</p>;

  return (
    <>
      {(data?.links ?? clicked).map(({ id, url, votes }) => (
        <p key={id}>
          <button
            type="button"
            disabled={!vote}
            aria-pressed={voted.includes(id)}
            onClick={() => vote?.(id, !voted.includes(id))}
          >
            ▲ {votes}
          </button>
          <a href={url}>{url}</a>
        </p>
      ))}
      {from !== undefined && <LinkList tag={tag} before={from} vote={vote} />}
      {from === undefined && data?.hasMore && (
        <button type="button" onClick={() => setClicked(data.links)}>
          More
        </button>
      )}
    </>
  );
}
