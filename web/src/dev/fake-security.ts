// Second factors, approvals and app passwords for the fake session.

import type { AccountState, LoginSummary, SecurityAction, SecurityState } from "../types";
import { NOW } from "./conversation-fixtures";

/** The only codes that work. */
export const FACTOR_CODE = "123456";
export const APPROVAL_CODE = "7K2M-9QXD-4TBW";
const KEY = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP";

export const passwordLogin = (): LoginSummary => ({
  name: "bosun",
  has_password: true,
  has_second_factor: false,
  recovery_codes_left: 0,
  requires_second_factor: false,
  provider: "ACME",
  is_linked: false,
});

export const noSecurity = (): SecurityState => ({
  status: null,
  refusal: null,
  new_factor: null,
  approval_code: null,
  waiting_device: null,
  app_password: null,
});

/** Applies an action to the state, and returns its status. */
export function handleSecurity(action: SecurityAction, state: AccountState): AccountState["status"] {
  const { security } = state;
  security.refusal = null;
  if (action === "forget_secrets") security.new_factor = security.app_password = null;
  else if ("prepare_factor" in action) {
    const codes = Array.from({ length: 10 }, (_, nth) => `7K2M-9QXD-4TBW-000${String(nth)}`);
    security.new_factor = { key: KEY, uri: `otpauth://totp/bosun?secret=${KEY}`, recovery_codes: codes };
  } else if ("await_approval" in action) {
    security.approval_code = APPROVAL_CODE;
    return "pending";
  } else if ("find_device" in action) {
    if (action.find_device !== APPROVAL_CODE) return { failed: "no device is waiting with that code" };
    security.waiting_device = "Firefox on Android";
  } else if ("create_app_password" in action) {
    const name = action.create_app_password;
    security.app_password = `secret-of-${name}`;
    state.devices.push({ id: name, name, app_name: name, since_ms: NOW, is_current: false });
  } else if ("log_in" in action && security.status) {
    const { code, change } = action.log_in;
    if (security.status.has_second_factor && code !== FACTOR_CODE) {
      security.refusal = code ? null : "code_required";
      return { failed: "wrong code" };
    }
    if (change === "remove_factor") security.status.has_second_factor = false;
    else if (change && "enrol" in change) {
      if (change.enrol.code !== FACTOR_CODE) return { failed: "wrong code" };
      Object.assign(security.status, { has_second_factor: true, recovery_codes_left: 10 });
    }
  }
  return "done";
}
