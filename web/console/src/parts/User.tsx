import { useState } from 'preact/hooks';
import { session } from '../api';
import { showName } from '../bytes';
import { useDrafts } from '../drafts';
import { forgetUser } from '../kept';
import { counted } from '../words';
import { Dialog } from './Dialog';

/** Who is logged in, and the way out. Nothing that a user has typed stays in the tab after a log-out. */
export function User({ name }: { name: string }) {
  const drafts = useDrafts().size;
  const [isAsking, setAsking] = useState(false);
  if (!session.canLogOut) return name ? <span class="faint user">{showName(name)}</span> : null;
  const logOut = () => {
    setAsking(false);
    forgetUser();
    void session.logOut();
  };
  return (
    <>
      <button type="button" class="quiet user" onClick={() => (drafts > 0 ? setAsking(true) : logOut())}>
        {showName(name)} · log out
      </button>
      {isAsking && (
        <Dialog title="Log out" onClose={() => setAsking(false)}>
          <p>This discards {counted(drafts, 'value')} that you have not saved.</p>
          <div class="actions">
            <button type="button" autofocus onClick={() => setAsking(false)}>Stay</button>
            <button type="button" class="danger" onClick={logOut}>Discard and log out</button>
          </div>
        </Dialog>
      )}
    </>
  );
}
