// The dialog that lists the keyboard shortcuts.

import { SHORTCUTS, labelOf } from "../input/shortcuts";
import { Dialog } from "../components/dialog";

export function ShortcutsDialog({ onClose }: { onClose: () => void }) {
  return (
    <Dialog name="Keyboard shortcuts" variant="centered" onClose={onClose}>
      <h2>Keyboard shortcuts</h2>
      <dl>
        {SHORTCUTS.map(([keys, description]) => (
          <div key={keys}>
            <dt>
              <kbd>{labelOf(keys)}</kbd>
            </dt>
            <dd>{description}</dd>
          </div>
        ))}
      </dl>
      <p>Type /help for a list of commands.</p>
    </Dialog>
  );
}
