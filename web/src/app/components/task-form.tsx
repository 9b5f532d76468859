// A form whose fields are all required, and whose submission can take time and fail.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { t } from "../../i18n";
import { useTask } from "../people/use-task";

interface Props {
  submit: () => Promise<void>;
  submitLabel: string;
  children?: ComponentChildren;
}

export function TaskForm({ submit, submitLabel, children }: Props) {
  const { run, isRunning, alert } = useTask();
  const form = useRef<HTMLFormElement>(null);
  const emptyField = () => [...(form.current?.querySelectorAll("input") ?? [])].find((field) => !field.value);
  // A response may have added a field.
  useLayoutEffect(() => emptyField()?.focus({ preventScroll: true }), [isRunning]);
  const onSubmit = (event: Event) => {
    event.preventDefault();
    const empty = emptyField();
    if (empty) empty.focus();
    else run(submit);
  };
  return (
    <form ref={form} onSubmit={onSubmit}>
      {children}
      <button class="primary" aria-disabled={isRunning}>
        {isRunning ? t("app-please-wait") : submitLabel}
      </button>
      {alert}
    </form>
  );
}
