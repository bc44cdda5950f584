import type { ComponentChildren } from 'preact';

/** A table of up to four columns, which a phone shows one below the other. The children are its rows. */
export function Table({ columns, children }: { columns: string[]; children: ComponentChildren }) {
  return (
    <div class="card scroll" tabIndex={0}>
      <table class="wrap" style={Object.fromEntries(columns.map((title, at) => [`--title${at + 1}`, JSON.stringify(title)]))}>
        <thead>
          <tr>
            {columns.map((title) => (
              <th key={title} scope="col">{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}
