import { type MouseEvent, type SyntheticEvent, useEffect, useState } from 'react';
import { useConnection, useLive } from 'seedraft/react';
import {
  client,
  explain,
  hasRefusedToken,
  logIn,
  logOut,
  skipRefusedToken,
  token,
} from './client.ts';
import { LinkList } from './LinkList.tsx';

/** The second click of a double click would repeat a command, or hit what has just moved there. */
function ignoreSecondClick(event: MouseEvent) {
  if (event.detail < 2 || !(event.target as Element).closest('button, a')) return;
  event.preventDefault();
  event.stopPropagation();
}

export function Page({ tag }: { tag: string }) {
  const { data: me, error } = useLive(client.live.me);
  const { data: count } = useLive(client.live.count, tag);
  const { status, pendingCommands } = useConnection(client);
  const [problem, setProblem] = useState('');
  const report = (call: Promise<unknown>) => call.then(() => '', explain).then(setProblem);
  const [url, setUrl] = useState('');
  const [isLoggingIn, setLoggingIn] = useState(false);
  useEffect(() => {
    if (error && skipRefusedToken(error)) setProblem(explain(error));
  }, [error]);
  // Until the server has answered, a stored token counts as a login.
  const isLoggedIn = me === undefined ? token() !== undefined : me !== null;

  // A form's `action` would clear its fields when it ends, even after a rejection.
  function onShare(event: SyntheticEvent) {
    event.preventDefault();
    setUrl('');
    const shared = client.commands.share({ url, tags: [tag] });
    shared.catch(() => setUrl((typed) => typed || url));
    void report(shared);
  }

  const vote = (id: number, isFor: boolean) =>
    report(isFor ? client.commands.vote(id) : client.commands.unvote(id));

  function onLogIn(event: SyntheticEvent<HTMLFormElement>) {
    event.preventDefault();
    setUrl('');
    const form = new FormData(event.currentTarget);
    setLoggingIn(true);
    const login = logIn(`${form.get('id')}`.trim(), `${form.get('password')}`, form.has('new'));
    void report(login).then(() => setLoggingIn(false));
  }

  return (
    <main onClickCapture={ignoreSecondClick}>
      {isLoggedIn ? (
        <form key="share" onSubmit={onShare}>
          <input
            name="url"
            placeholder="https://"
            value={url}
            onChange={({ target }) => setUrl(target.value)}
          />
          <button type="submit" disabled={url === ''}>
            Share
          </button>
          <button type="button" onClick={() => report(logOut())}>
            Log {me} out
          </button>
        </form>
      ) : (
        <form key="login" onSubmit={onLogIn}>
          <input name="id" placeholder="Name" />
          <input name="password" type="password" placeholder="Password" />
          <label>
            <input name="new" type="checkbox" /> I am new
          </label>
          <button type="submit" disabled={isLoggingIn}>
            Log in
          </button>
          {hasRefusedToken() && (
            <button type="button" onClick={() => report(logOut())}>
              Log out
            </button>
          )}
        </form>
      )}
      <p role="alert">{problem}</p>
      {status === 'offline' && (
        <p role="status">You are offline. Unsaved changes: {pendingCommands}</p>
      )}
      <h1>
        {count} links about {tag}
      </h1>
      <LinkList key={`${me ?? ''} ${tag}`} tag={tag} vote={me ? vote : null} />
    </main>
  );
}
