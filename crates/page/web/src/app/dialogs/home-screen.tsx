// Explains how to get notifications on an iPhone or iPad.

import type { ChatSession } from "../chat-session";
import { Dialog } from "../components/dialog";

interface Props {
  session: ChatSession;
  setPassword: () => void;
  onClose: () => void;
}

/** The app on the Home Screen has its own storage, so the user has to log in again there. */
export function HomeScreenDialog({ session, setPassword, onClose }: Props) {
  return (
    <Dialog name="Add chatty to your Home Screen" variant="centered" onClose={onClose}>
      <h2>Add chatty to your Home Screen</h2>
      <p>On an iPhone or iPad, notifications only work from the Home Screen, with iOS 16.4 or later.</p>
      <ol class="steps">
        {session.accountState().is_guest && (
          <li>
            <button class="link" onClick={setPassword}>
              Set a password
            </button>{" "}
            first. Your guest account exists only in this browser, so you can't use it from the Home Screen
            without one.
          </li>
        )}
        <li>
          Tap <b>Share</b> in the browser's toolbar or menu, then <b>Add to Home Screen</b>.
        </li>
        <li>Open chatty from your Home Screen, and log in with your nickname and password.</li>
        <li>
          Tap <b>Enable notifications</b>.
        </li>
      </ol>
    </Dialog>
  );
}
