import { useEffect, useState } from 'preact/hooks';
import { Table } from '../member/rows.tsx';
import type { RowsPage, RowsRequest, RunningReport } from './dev-report.ts';
import { type Reply, request } from './request.ts';

type Selection = Omit<RowsRequest, 'table'>;

const ALL: Selection = {
  index: '',
  bounds: { key: '', prefix: '', from: '', to: '' },
  reverse: false,
  page: 0,
};

/** Shows the rows of one table, or the fields, and refreshes them when they change. */
export function Tables({ tables, hasFields, revision }: RunningReport) {
  const [chosen, setChosen] = useState<string | null>('');
  const table =
    chosen === null && hasFields
      ? undefined
      : (tables.find(({ name }) => name === chosen) ?? tables[0]);
  return (
    <section class="card" aria-label="Tables">
      <nav class="buttons">
        {tables.map(({ name, size }) => (
          <button
            type="button"
            key={name}
            aria-pressed={name === table?.name}
            onClick={() => setChosen(name)}
          >
            {name} <small>{size.toLocaleString('en')}</small>
          </button>
        ))}
        {hasFields && (
          <button type="button" aria-pressed={!table} onClick={() => setChosen(null)}>
            <i>fields</i>
          </button>
        )}
      </nav>
      <LiveRows
        key={`${table?.name} ${table?.indexes}`}
        table={table?.name ?? null}
        indexes={table?.indexes ?? []}
        revision={revision}
      />
    </section>
  );
}

function LiveRows(props: {
  readonly table: string | null;
  readonly indexes: readonly string[];
  readonly revision: string;
}) {
  const { table, indexes, revision } = props;
  const [selection, setSelection] = useState(ALL);
  const [reply, setReply] = useState<Reply<RowsPage>>();
  useEffect(() => {
    let isCurrent = true;
    void request('rows', { table, ...selection }).then((answer) => {
      if (!isCurrent) return;
      const isPastEnd = selection.page > 0 && answer.result?.rows.length === 0;
      if (isPastEnd) setSelection({ ...selection, page: selection.page - 1 });
      else setReply(answer);
    });
    return () => {
      isCurrent = false;
    };
  }, [table, selection, revision]);

  const select = (change: Partial<Selection>): void =>
    setSelection({ ...selection, page: 0, ...change });
  const { index, bounds, reverse, page } = selection;
  const found = reply?.result;
  return (
    <>
      {table !== null && (
        <div class="range">
          <label>
            order
            <select
              value={index}
              onChange={({ currentTarget }) => select({ index: currentTarget.value })}
            >
              <option value="">by key</option>
              {indexes.map((name) => (
                <option key={name} value={name}>
                  by {name}
                </option>
              ))}
            </select>
          </label>
          {Object.entries(bounds).map(([name, text]) => (
            <label key={name}>
              {name}
              <input
                name={name}
                value={text}
                autocomplete="off"
                placeholder={name === 'key' ? '7 or ["a", 7]' : ''}
                onInput={({ currentTarget }) =>
                  select({ bounds: { ...bounds, [name]: currentTarget.value } })
                }
              />
            </label>
          ))}
          <label class="check">
            <input
              type="checkbox"
              checked={reverse}
              onChange={() => select({ reverse: !reverse })}
            />
            reverse
          </label>
        </div>
      )}
      {reply?.error && <p class="failure">{reply.error}</p>}
      {found && (
        <div class="data">
          {found.rows.length > 0 ? <Table {...found} /> : <p class="faint">No rows were found.</p>}
        </div>
      )}
      {(page > 0 || found?.hasMore) && (
        <div class="buttons paging">
          <button type="button" disabled={page === 0} onClick={() => select({ page: page - 1 })}>
            Previous
          </button>
          <span class="faint">page {page + 1}</span>
          <button
            type="button"
            disabled={!found?.hasMore}
            onClick={() => select({ page: page + 1 })}
          >
            Next
          </button>
        </div>
      )}
    </>
  );
}
