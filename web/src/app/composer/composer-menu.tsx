// The plus button and its menu, which holds whatever a phone has no space for.

import { type JSX, createPortal } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { Dialog } from "../components/dialog";
import { Icon, IconButton, type IconName } from "../components/icon";
import { moveButtonFocus } from "../messages/message-focus";
import { useNavigation } from "../navigation";
import { useAfterRender } from "../util/hooks";

export interface MenuItem {
  icon: IconName;
  label: string;
  /** Called once the menu has closed, with the position of the plus button. */
  run: (beside: DOMRect) => void;
}

export function ComposerMenu({ items }: { items: MenuItem[] }): JSX.Element {
  const [beside, setBeside] = useState<DOMRect | null>(null);
  const { act } = useNavigation();
  const afterRender = useAfterRender();
  const name = t("composer-menu");
  return (
    <>
      <IconButton
        icon="plus"
        label={name}
        opensDialog
        onClick={(button) => {
          setBeside(button.getBoundingClientRect());
          // An app may have been added since.
          act({ apps: "refresh" });
        }}
      />
      {beside &&
        createPortal(
          <Dialog name={name} variant="card message-menu" beside={beside} onClose={() => setBeside(null)}>
            <div class="menu" onKeyDown={moveButtonFocus}>
              {items.map(({ icon, label, run }) => (
                <button
                  key={icon}
                  onClick={() => {
                    setBeside(null);
                    afterRender(() => run(beside));
                  }}
                >
                  <Icon name={icon} />
                  {label}
                </button>
              ))}
            </div>
          </Dialog>,
          document.body,
        )}
    </>
  );
}
