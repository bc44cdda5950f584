import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { session } from '../api';
import { useShared } from '../shared';

export function LogIn() {
  const [problem, setProblem] = useState(session.canLogOut ? 'Your log-in has ended. Log in again to continue where you were.' : '');
  const [busy, setBusy] = useState(false);
  const logOutProblem = useShared(() => session.logOutProblem, session.onChange);
  const fields = useRef<HTMLFormElement>(null);
  // The browser heeds `autofocus` only once for a page.
  useLayoutEffect(() => fields.current!.querySelector<HTMLElement>(session.canLogOut ? '[name=password]' : '[name=name]')!.focus(), []);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    setBusy(true);
    try {
      await session.logIn(String(form.get('name')), String(form.get('password')));
    } catch (error) {
      const text = (error as Error).message;
      if (/authentication failed/.test(text)) setProblem('The name or the password is wrong.');
      else setProblem(/no leader|timed out/.test(text) ? `A login needs a quorum of the members (${text}).` : text);
    }
    setBusy(false);
  };
  return (
    <form ref={fields} class="login card" onSubmit={submit}>
      <h1>Log in</h1>
      <p>This cluster has authentication on. You will see and do here what your user may.</p>
      <label>
        Name
        <input name="name" autocomplete="username" defaultValue={session.user} required />
      </label>
      <label>
        Password
        <input name="password" type="password" autocomplete="current-password" required />
      </label>
      {(problem || logOutProblem) && (
        <p class="problem" role="alert">
          {problem || logOutProblem}
        </p>
      )}
      <button class="main" disabled={busy}>
        {busy ? 'Logging in…' : 'Log in'}
      </button>
    </form>
  );
}
