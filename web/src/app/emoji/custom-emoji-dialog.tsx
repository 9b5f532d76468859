// The dialog that adds and removes the chat's own emoji.

import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { EMOJI_NAME_BYTES_MAX } from "../../limits";
import type { ChatSession } from "../chat-session";
import { ConfirmButton } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { Field } from "../components/request-form";
import { reasonOf } from "../files/failover";
import { LocalImage } from "../files/media";
import { shrinkEmoji } from "../people/shrink-image";
import { changePeople } from "../people/store";
import { usePeople } from "../people/use-people";
import { loadEmoji } from "./emoji";
import { EmojiGlyph } from "./emoji-glyph";

const NAME = /^(?=.*[a-z])[a-z0-9_-]+$/;

/** `Party Parrot.gif` gives `party_parrot`. */
const nameOf = (file: File): string =>
  (
    file.name
      .replace(/\.[^.]*$/, "")
      .toLowerCase()
      .match(/[a-z0-9-]+/g) ?? []
  )
    .join("_")
    .slice(0, EMOJI_NAME_BYTES_MAX);

function failOffline(): never {
  throw new Error(t("emoji-offline"));
}

export function CustomEmojiDialog({
  session,
  onClose,
}: {
  session: ChatSession;
  onClose: () => void;
}): JSX.Element {
  const all = usePeople().emoji();
  const picker = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState("");
  const [image, setImage] = useState<{ bytes: number[]; preview: Blob } | null>(null);
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState("");
  const run = (work: () => Promise<void>): void => {
    setBusy(true);
    setError("");
    work()
      .catch((error: unknown) => setError(reasonOf(error)))
      .finally(() => setBusy(false));
  };
  const choose = async (file: File): Promise<void> => {
    setImage(null);
    const bytes = await shrinkEmoji(file);
    // Browsers detect an image's format, and never run anything of this type.
    setImage({ bytes, preview: new Blob([new Uint8Array(bytes)], { type: "image/png" }) });
    setTyped((typed) => typed || nameOf(file));
  };
  const add = async (): Promise<void> => {
    const name = typed.trim().replace(/^:|:$/g, "").toLowerCase();
    if (!image) throw new Error(t("emoji-needs-image"));
    if (!NAME.test(name) || name.length > EMOJI_NAME_BYTES_MAX)
      throw new Error(t("emoji-bad-name", { max: EMOJI_NAME_BYTES_MAX }));
    const standard = (await loadEmoji(session).catch(failOffline)).named(name);
    if (standard) throw new Error(t("emoji-standard-name", { name, emoji: standard.text }));
    await changePeople({ add_emoji: [name, image.bytes] });
    setImage(null);
    setTyped("");
  };
  return (
    <Dialog name={t("emoji-custom")} variant="centered custom-emoji-dialog" onClose={onClose}>
      <h2>{t("emoji-custom")}</h2>
      <p>{t("emoji-custom-hint")}</p>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!isBusy) run(add);
        }}
      >
        <input
          ref={picker}
          type="file"
          accept="image/png,image/jpeg,image/gif,image/webp"
          hidden
          onChange={({ currentTarget: input }) => {
            const file = input.files?.[0];
            if (file) run(() => choose(file));
            input.value = "";
          }}
        />
        <div class="emoji-image">
          <button type="button" class="secondary" onClick={() => picker.current?.click()}>
            {t("emoji-choose-image")}
          </button>
          {image && <LocalImage blob={image.preview} />}
        </div>
        <Field name={t("emoji-name")} value={typed} set={setTyped} />
        <button class="primary" aria-disabled={isBusy}>
          {t("emoji-add")}
        </button>
      </form>
      {error && (
        <p class="warning" role="alert">
          {error}
        </p>
      )}
      <ul class="rows" aria-live="polite">
        {all.map(({ name, can_remove: canRemove }) => (
          <li key={name}>
            <span aria-hidden="true">
              <EmojiGlyph emoji={`:${name}:`} />
            </span>
            <bdi>:{name}:</bdi>
            {canRemove && (
              <ConfirmButton
                title={t("emoji-remove-title", { name })}
                action={t("emoji-remove")}
                onConfirm={() => run(() => changePeople({ remove_emoji: name }))}
              >
                {t("emoji-remove-effect")}
              </ConfirmButton>
            )}
          </li>
        ))}
      </ul>
    </Dialog>
  );
}
