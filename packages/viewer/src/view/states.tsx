/** The user's state before and after the failing step, or on two members, with the differences. */
import type { StateComparison } from '../../../../sim/src/index.ts';
import { breakable, Prose } from './prose.tsx';

export function States({ comparisons }: { readonly comparisons: readonly StateComparison[] }) {
  return (
    <>
      {comparisons.map((comparison) => (
        <Comparison key={comparison.title} {...comparison} />
      ))}
    </>
  );
}

function Comparison({ title, labels, rows, leftOut }: StateComparison) {
  const changed = rows.filter(({ isChanged }) => isChanged);
  const same = rows.filter(({ isChanged }) => !isChanged);
  return (
    <section class="comparison">
      <h2>
        <span>
          <Prose text={title} />
        </span>
      </h2>
      {changed.length > 0 && (
        <table>
          <thead>
            <tr>
              <th scope="col">state</th>
              <th scope="col">{labels[0]}</th>
              <th scope="col">{labels[1]}</th>
            </tr>
          </thead>
          <tbody>
            {changed.map(({ path, values: [one, other] }, at) => (
              <tr key={`${at} ${path}`} class="changed">
                <th scope="row">{path}</th>
                <td>
                  <del>{breakable(one)}</del>
                </td>
                <td>
                  <ins>{breakable(other)}</ins>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {same.length > 0 && (
        <table>
          <caption>the same {labels[0] === 'before' ? 'before and after' : 'in both'}</caption>
          <tbody>
            {same.map(({ path, values: [value] }) => (
              <tr key={path} class="same">
                <th scope="row">{path}</th>
                <td>{breakable(value)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {leftOut > 0 && <p class="count">{leftOut} more parts of the state are not shown.</p>}
      {rows.length === 0 && <p class="count">The step changed nothing.</p>}
    </section>
  );
}
