/** The user's state before and after the failing step, or on two members, with the differences. */
import type { StateComparison } from 'seedraft/sim';
import { Prose } from './prose.tsx';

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
  return (
    <section class="comparison">
      <h2>
        <span>
          <Prose text={title} />
        </span>
      </h2>
      <table>
        <thead>
          <tr>
            <th scope="col">state</th>
            <th scope="col">{labels[0]}</th>
            <th scope="col">{labels[1]}</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ path, values: [one, other], isChanged }) => (
            <tr key={path} class={isChanged ? 'changed' : 'same'}>
              <th scope="row">{path}</th>
              <td colSpan={isChanged ? 1 : 2}>{isChanged ? <del>{one}</del> : one}</td>
              {isChanged && (
                <td>
                  <ins>{other}</ins>
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {leftOut > 0 && <p class="count">{leftOut} more parts</p>}
      {!rows.some(({ isChanged }) => isChanged) && <p class="count">The step changed nothing.</p>}
    </section>
  );
}
