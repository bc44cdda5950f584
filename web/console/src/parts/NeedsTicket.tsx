/** In place of the login, on a page that etcdctl serves. */
export function NeedsTicket() {
  return (
    <section class="login card">
      <h1>This tab has no access</h1>
      <p>
        Open the last address that <code>etcdctl console</code> has printed. Each address works once. If that does not help, run the
        command again.
      </p>
    </section>
  );
}
