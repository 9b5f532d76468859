// An app's forms and its home page, and the list from which a user starts those. Each names its app.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { AppControl, AppForm, AppHome, AppLauncher, Author, Gesture } from "../../types";
import { AuthorName } from "../components/author-name";
import { Avatar } from "../components/avatar";
import { Confirm } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { Icon } from "../components/icon";
import { useNavigation } from "../navigation";
import { usePeople } from "../people/use-people";
import { useAfterRender } from "../util/hooks";
import { Blocks } from "./blocks";
import { controlsOf, problemOf, useValues } from "./values";

const FIELD = ":is(input, textarea, select, .app-people)";

function Heading({ app, title }: { app: Author; title: string }): ComponentChildren {
  return (
    <div class="app-dialog-heading">
      <Avatar {...app} />
      <div>
        <h2>
          <bdi>{title}</bdi>
        </h2>
        <small>
          <AuthorName author={app} />
        </small>
      </div>
    </div>
  );
}

function Problem({ text }: { text: string | null }): ComponentChildren {
  return (
    text !== null && (
      <p class="warning" role="alert">
        {text}
      </p>
    )
  );
}

/** All open forms stay mounted, so that those below the top one keep their input. */
export function FormDialog({ forms }: { forms: AppForm[] }): ComponentChildren {
  const close = useRef<() => void>(() => undefined);
  const top = forms.at(-1);
  return (
    <Dialog name={top?.title ?? ""} variant="app-dialog app-form" onClose={() => close.current()}>
      {forms.map((form) => (
        <Form
          key={form.id}
          form={form}
          onDismiss={form === top ? close : null}
          isStacked={forms.length > 1}
        />
      ))}
    </Dialog>
  );
}

interface FormProps {
  form: AppForm;
  /** Receives what the dialog's own ways of closing do. Null unless this is the top form. */
  onDismiss: { current: () => void } | null;
  isStacked: boolean;
}

function Form({ form, onDismiss, isStacked }: FormProps): ComponentChildren {
  const { act } = useNavigation();
  const afterRender = useAfterRender();
  const element = useRef<HTMLFormElement>(null);
  const values = useValues(form.parts, "form");
  /** The values at the last attempt to submit. A problem is shown until its field changes. */
  const [tried, setTried] = useState<Map<string, string> | null>(null);
  const [discarding, setDiscarding] = useState<Gesture | null>(null);
  const controls = controlsOf(form.parts);
  const use = (gesture: Gesture): void => act({ apps: { use: [form.surface, gesture, values.all()] } });
  const shownProblem = (control: AppControl): string | null =>
    control.kind === "unsupported" || tried?.get(control.key) === values.of(control).join()
      ? (control.error ?? problemOf(control, values.of(control)))
      : null;
  const focusProblem = (): void =>
    element.current?.querySelector<HTMLElement>(`.has-problem ${FIELD}`)?.focus();
  const submit = (event: Event): void => {
    event.preventDefault();
    if (!form.submit) return;
    setTried(new Map(controls.map((control) => [control.key, values.of(control).join()])));
    if (controls.some((control) => problemOf(control, values.of(control)) !== null))
      afterRender(focusProblem);
    else use("submit");
  };
  const hasInput = values.isChanged && form.submit !== "" && !form.is_submitting;
  if (onDismiss) {
    const gesture = isStacked ? "close_all" : "close";
    onDismiss.current = () => (hasInput || isStacked ? setDiscarding(gesture) : use(gesture));
  }
  const isTop = onDismiss !== null;
  useLayoutEffect(() => {
    if (isTop && matchMedia("(hover: hover)").matches)
      element.current?.querySelector<HTMLElement>(`.app-input ${FIELD}`)?.focus();
  }, [isTop]);
  useLayoutEffect(focusProblem, [controls.some(({ error }) => error !== null)]);
  const report = ({ index }: AppControl): void => use({ control: index });
  return (
    <form ref={element} hidden={!isTop} noValidate onSubmit={submit} aria-busy={form.is_submitting}>
      <Heading app={form.app} title={form.title} />
      <div class="app-blocks" tabIndex={controls.length > 0 ? undefined : 0}>
        <Blocks parts={form.parts} surface={{ values, report, tabIndex: 0, problemOf: shownProblem }} />
      </div>
      <div class="app-dialog-footer">
        <Problem text={form.error} />
        <button type="button" class="secondary" onClick={() => use("close")}>
          <bdi>{form.close || (form.submit ? t("app-cancel") : t("app-close"))}</bdi>
        </button>
        {form.submit && (
          <button class="primary" aria-disabled={form.is_submitting}>
            <bdi>{form.submit}</bdi>
          </button>
        )}
      </div>
      {discarding && (
        <Confirm
          title={t("apps-discard-title")}
          action={t("apps-discard")}
          onConfirm={() => use(discarding)}
          onClose={() => setDiscarding(null)}
        >
          {t("apps-discard-effect")}
        </Confirm>
      )}
    </form>
  );
}

export function HomeDialog({ home: { app, surface, parts, error } }: { home: AppHome }): ComponentChildren {
  const { act } = useNavigation();
  const values = useValues(parts ?? [], "home");
  const report = ({ index }: AppControl): void =>
    act({ apps: { use: [surface, { control: index }, values.all()] } });
  const name = t("apps-home-of", { name: usePeople().name(app) });
  return (
    <Dialog name={name} variant="app-dialog app-home" onClose={() => act({ apps: "close_home" })}>
      <Heading app={app} title={t("apps-home")} />
      <div class="app-blocks" tabIndex={0}>
        {parts && <Blocks parts={parts} surface={{ values, report, tabIndex: 0, problemOf: () => null }} />}
        {!parts && error === null && <p role="status">{t("shell-loading")}</p>}
      </div>
      {error !== null && (
        <div class="app-dialog-footer">
          <Problem text={error} />
        </div>
      )}
    </Dialog>
  );
}

export function AppList({
  launchers,
  onClose,
}: {
  launchers: AppLauncher[];
  onClose: () => void;
}): ComponentChildren {
  const { act } = useNavigation();
  return (
    <Dialog name={t("apps-menu")} variant="centered app-list" onClose={onClose}>
      <h2>{t("apps-menu")}</h2>
      {launchers.map(({ app, has_home: hasHome, shortcuts }) => {
        const own = shortcuts.filter((shortcut) => !shortcut.is_for_message);
        return (
          (hasHome || own.length > 0) && (
            <div
              key={app.account}
              class="menu"
              onClick={(event) => (event.target as Element).closest("button") && onClose()}
            >
              <h3>
                <AuthorName author={app} />
              </h3>
              {hasHome && (
                <button onClick={() => act({ apps: { open_home: app.account } })}>
                  <Icon name="home" /> {t("apps-home")}
                </button>
              )}
              {own.map(({ name, callback_id: id }) => (
                <button key={id} onClick={() => act({ apps: { shortcut: [app.account, id, null] } })}>
                  <Icon name="app" /> <bdi>{name}</bdi>
                </button>
              ))}
            </div>
          )
        );
      })}
    </Dialog>
  );
}
