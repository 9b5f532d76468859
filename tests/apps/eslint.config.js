// `scripts/web-app test` lints this folder with the web app's rules.

import rules, { globals } from "../../web/eslint.config.js";

export default [...rules, globals("*.js", "console process")];
