// Sends the user's pages to the ntfy app on their phone.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { locale, t } from "../../i18n";
import type { NotificationSettings, PagingAction, PagingState } from "../../types";
import { Switch } from "../components/card";
import { Field } from "../components/request-form";
import { useNavigation } from "../navigation";

type Attempt = "save" | "test" | "remove";

/** Why the user's phone gets no pages, or `null` if nothing is known to be wrong. */
function describeProblem({ ntfy, ntfy_failure: failure }: PagingState): string | null {
  if (ntfy.host === null) return null;
  if (failure === "turned_off") return t("ntfy-turned-off");
  if (ntfy.has_ended) return t("ntfy-ended");
  if (failure === null) return null;
  return failure === "refused" ? t("ntfy-failing-refused") : t("ntfy-failing-unreachable");
}

interface Props {
  paging: PagingState;
  settings: NotificationSettings;
}

export function NtfySettings({ paging, settings }: Props): ComponentChildren {
  const { act } = useNavigation();
  const { host, has_ended: hasEnded } = paging.ntfy;
  const [url, setUrl] = useState("");
  const [token, setToken] = useState("");
  const [showsText, setShowsText] = useState(paging.ntfy.shows_text);
  const [isOpen, setOpen] = useState(hasEnded && paging.ntfy_failure !== "turned_off");
  const [attempt, setAttempt] = useState<Attempt | null>(null);
  const status = attempt === null ? "idle" : paging.status;
  const isSaved = attempt === "save" && status === "done";
  useLayoutEffect(() => {
    if (!isSaved) return;
    setOpen(false);
    setToken("");
  }, [isSaved]);
  const send = (kind: Attempt, action: PagingAction): void => {
    if (status === "pending") return;
    act({ paging: action });
    setAttempt(kind);
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    send("save", { set_ntfy: { url, token, shows_text: showsText, language: locale() } });
  };
  const isOn = host !== null && !hasEnded;
  const problem = describeProblem(paging);
  const isSilenced = isOn && settings.silences_urgent && settings.is_quiet;
  const delivery = settings.silences_urgent ? "ntfy-on-unless-silenced" : "ntfy-on";
  return (
    <section class="ntfy" aria-labelledby="ntfy">
      <h3 id="ntfy" tabIndex={-1}>
        {t("ntfy-title")}
      </h3>
      <p class={problem !== null || isSilenced ? "warning" : undefined}>
        {problem ?? (isOn ? t(delivery, { host }) : t("ntfy-introduction"))}
      </p>
      {isOpen ? (
        <form onSubmit={submit}>
          <Field name={t("ntfy-url")} value={url} set={setUrl} />
          <Field name={t("ntfy-token")} type="password" value={token} set={setToken} />
          <div class="menu">
            <Switch name={t("ntfy-shows-text")} isOn={showsText} toggle={() => setShowsText(!showsText)} />
          </div>
          <small>{t("ntfy-hint")}</small>
          <button class="primary" aria-disabled={status === "pending"}>
            {t("app-save")}
          </button>
        </form>
      ) : null}
      <div class="pauses">
        {isOn && !isOpen && (
          <button class="primary" aria-disabled={status === "pending"} onClick={() => send("test", "test")}>
            {t("ntfy-test")}
          </button>
        )}
        {!isOpen && (
          <button class="secondary" onClick={() => setOpen(true)}>
            {isOn ? t("ntfy-change") : t("ntfy-set-up")}
          </button>
        )}
        {host !== null && (
          <button class="secondary" onClick={() => send("remove", "remove_ntfy")}>
            {t("ntfy-turn-off")}
          </button>
        )}
      </div>
      {typeof status === "object" && (
        <p class="warning" role="alert">
          {status.failed}
        </p>
      )}
      <p role="status">{attempt === "test" && status === "done" && t("ntfy-test-sent")}</p>
    </section>
  );
}

/** Someone on call must not find out by sleeping through an alert. */
export function NtfyBanner({ paging }: { paging: PagingState }): ComponentChildren {
  const { openDialog } = useNavigation();
  const problem = describeProblem(paging);
  if (problem === null) return null;

  // While push is turned off, the server would refuse a new topic.
  const needsNewTopic = paging.ntfy.has_ended && paging.ntfy_failure !== "turned_off";
  return (
    <div class="banner warning ntfy-banner" role="status">
      <p>{problem}</p>
      <button class="secondary" onClick={() => openDialog({ kind: "notifications", isAtNtfy: true })}>
        {needsNewTopic ? t("ntfy-set-up") : t("ntfy-check")}
      </button>
    </div>
  );
}
