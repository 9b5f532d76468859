// A password login, which may also change how the account logs in. It asks for whatever is not known yet.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import type { SecurityChange } from "../../types";
import { Field } from "../components/request-form";
import { TaskForm } from "../components/task-form";
import { withoutSpaces } from "./names";
import { type Send, refusalOf } from "./requests";

/** What is known about a login. */
export interface KnownLogin {
  name?: string | undefined;
  password?: string | undefined;
  needsCode?: boolean | undefined;
}

interface Props {
  known: KnownLogin;
  change?: SecurityChange;
  submitLabel: string;
  send: Send;
  /** The fields of the change. */
  children?: ComponentChildren;
}

export function PasswordForm({ known, change, submitLabel, send, children }: Props) {
  const [name, setName] = useState(known.name ?? "");
  const [password, setPassword] = useState(known.password ?? "");
  const [code, setCode] = useState(known.needsCode ? "" : null);
  const isReplacing = typeof change === "object" && "enrol" in change;
  const submit = async () => {
    const login = { name: withoutSpaces(name), password, code: code?.trim() ?? "", change: change ?? null };
    try {
      await send({ log_in: login });
    } catch (error) {
      if (refusalOf(error) !== "code_required" || code !== null) throw error;
      setCode("");
    }
  };
  return (
    <TaskForm {...{ submit, submitLabel }}>
      {children}
      {known.name === undefined ? (
        <Field name={t("app-nickname")} value={name} set={setName} fill="username" />
      ) : (
        // Tells password managers whose login this is.
        <input type="text" value={name} autocomplete="username" hidden readOnly />
      )}
      {known.password === undefined && (
        <Field
          name={t("app-password")}
          type="password"
          value={password}
          set={setPassword}
          fill="current-password"
        />
      )}
      {code !== null && (
        <Field
          name={t(isReplacing ? "factor-old-code" : "factor-code")}
          value={code}
          set={setCode}
          fill="one-time-code"
        />
      )}
    </TaskForm>
  );
}
