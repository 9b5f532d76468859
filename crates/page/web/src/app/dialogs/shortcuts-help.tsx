// The keys, for whoever asks.

import { KEYS, labelOf } from "../input/shortcuts";
import { Sheet } from "../components/dialog";

export function KeysSheet({ onClose }: { onClose: () => void }) {
  return (
    <Sheet name="Keyboard shortcuts" look="middle" onClose={onClose}>
      <h2>Keyboard shortcuts</h2>
      <dl>
        {KEYS.map(([keys, does]) => (
          <div key={keys}>
            <dt>
              <kbd>{labelOf(keys)}</kbd>
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
      <p>Type /help for a list of commands.</p>
    </Sheet>
  );
}
