// The keys, for whoever asks.

import { KEYS, labelOf } from "./keys";
import { Sheet } from "./sheet";

export function KeysSheet({ onClose }: { onClose: () => void }) {
  return (
    <Sheet name="Keys" look="middle" onClose={onClose}>
      <h2>Keys</h2>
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
      <p>/help tells the commands.</p>
    </Sheet>
  );
}
