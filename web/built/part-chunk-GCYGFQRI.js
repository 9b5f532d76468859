import{c as f,e as p,f as y}from"./part-chunk-4FAIWJA3.js";f();p();f();p();f();p();f();p();f();p();f();p();f();p();f();p();f();p();var ne=class{constructor(e){this.value=e}valueOf(){return this.value}},D=class extends ne{constructor(e="???"){super(e)}toString(e){return`{${this.value}}`}},K=class extends ne{constructor(e,n={}){super(e),this.opts=n}toString(e){if(e)try{return e.memoizeIntlObject(Intl.NumberFormat,this.opts).format(this.value)}catch(n){e.reportError(n)}return this.value.toString(10)}},oe=class t extends ne{static supportsValue(e){if(typeof e=="number"||e instanceof Date)return!0;if(e instanceof ne)return t.supportsValue(e.valueOf());if("Temporal"in globalThis){let n=globalThis.Temporal;if(e instanceof n.Instant||e instanceof n.PlainDateTime||e instanceof n.PlainDate||e instanceof n.PlainMonthDay||e instanceof n.PlainTime||e instanceof n.PlainYearMonth)return!0}return!1}constructor(e,n={}){e instanceof t?(n={...e.opts,...n},e=e.value):e instanceof ne&&(e=e.valueOf()),typeof e=="object"&&"calendarId"in e&&n.calendar===void 0&&(n={...n,calendar:e.calendarId}),super(e),this.opts=n}[Symbol.toPrimitive](e){return e==="string"?this.toString():this.toNumber()}toNumber(){let e=this.value;if(typeof e=="number")return e;if(e instanceof Date)return e.getTime();if("epochMilliseconds"in e)return e.epochMilliseconds;if("toZonedDateTime"in e)return e.toZonedDateTime("UTC").epochMilliseconds;throw new TypeError("Unwrapping a non-number value as a number")}toString(e){if(e)try{return e.memoizeIntlObject(Intl.DateTimeFormat,this.opts).format(this.value)}catch(n){e.reportError(n)}return typeof this.value=="number"||this.value instanceof Date?new Date(this.value).toISOString():this.value.toString()}};var Qn=100,ki="\u2068",Ei="\u2069";function Pi(t,e,n){if(n===e||n instanceof K&&e instanceof K&&n.value===e.value)return!0;if(e instanceof K&&typeof n=="string"){let o=t.memoizeIntlObject(Intl.PluralRules,e.opts).select(e.value);if(n===o)return!0}return!1}function eo(t,e,n){return e[n]?Pe(t,e[n].value):(t.reportError(new RangeError("No default")),new D)}function Kt(t,e){let n=[],o=Object.create(null);for(let r of e)r.type==="narg"?o[r.name]=Ue(t,r.value):n.push(Ue(t,r));return{positional:n,named:o}}function Ue(t,e){switch(e.type){case"str":return e.value;case"num":return new K(e.value,{minimumFractionDigits:e.precision});case"var":return Mi(t,e);case"mesg":return Ti(t,e);case"term":return Ai(t,e);case"func":return Ci(t,e);case"select":return Ni(t,e);default:return new D}}function Mi(t,{name:e}){let n;if(t.params)if(Object.prototype.hasOwnProperty.call(t.params,e))n=t.params[e];else return new D(`$${e}`);else if(t.args&&Object.prototype.hasOwnProperty.call(t.args,e))n=t.args[e];else return t.reportError(new ReferenceError(`Unknown variable: $${e}`)),new D(`$${e}`);if(n instanceof ne)return n;switch(typeof n){case"string":return n;case"number":return new K(n);case"object":if(oe.supportsValue(n))return new oe(n);default:return t.reportError(new TypeError(`Variable type not supported: $${e}, ${typeof n}`)),new D(`$${e}`)}}function Ti(t,{name:e,attr:n}){let o=t.bundle._messages.get(e);if(!o)return t.reportError(new ReferenceError(`Unknown message: ${e}`)),new D(e);if(n){let r=o.attributes[n];return r?Pe(t,r):(t.reportError(new ReferenceError(`Unknown attribute: ${n}`)),new D(`${e}.${n}`))}return o.value?Pe(t,o.value):(t.reportError(new ReferenceError(`No value: ${e}`)),new D(e))}function Ai(t,{name:e,attr:n,args:o}){let r=`-${e}`,i=t.bundle._terms.get(r);if(!i)return t.reportError(new ReferenceError(`Unknown term: ${r}`)),new D(r);if(n){let c=i.attributes[n];if(c){t.params=Kt(t,o).named;let u=Pe(t,c);return t.params=null,u}return t.reportError(new ReferenceError(`Unknown attribute: ${n}`)),new D(`${r}.${n}`)}t.params=Kt(t,o).named;let s=Pe(t,i.value);return t.params=null,s}function Ci(t,{name:e,args:n}){let o=t.bundle._functions[e];if(!o)return t.reportError(new ReferenceError(`Unknown function: ${e}()`)),new D(`${e}()`);if(typeof o!="function")return t.reportError(new TypeError(`Function ${e}() is not callable`)),new D(`${e}()`);try{let r=Kt(t,n);return o(r.positional,r.named)}catch(r){return t.reportError(r),new D(`${e}()`)}}function Ni(t,{selector:e,variants:n,star:o}){let r=Ue(t,e);if(r instanceof D)return eo(t,n,o);for(let i of n){let s=Ue(t,i.key);if(Pi(t,r,s))return Pe(t,i.value)}return eo(t,n,o)}function Gt(t,e){if(t.dirty.has(e))return t.reportError(new RangeError("Cyclic reference")),new D;t.dirty.add(e);let n=[],o=t.bundle._useIsolating&&e.length>1;for(let r of e){if(typeof r=="string"){n.push(t.bundle._transform(r));continue}if(t.placeables++,t.placeables>Qn)throw t.dirty.delete(e),new RangeError(`Too many placeables expanded: ${t.placeables}, max allowed is ${Qn}`);o&&n.push(ki),n.push(Ue(t,r).toString(t)),o&&n.push(Ei)}return t.dirty.delete(e),n.join("")}function Pe(t,e){return typeof e=="string"?t.bundle._transform(e):Gt(t,e)}f();p();var pt=class{constructor(e,n,o){this.dirty=new WeakSet,this.params=null,this.placeables=0,this.bundle=e,this.errors=n,this.args=o}reportError(e){if(!this.errors||!(e instanceof Error))throw e;this.errors.push(e)}memoizeIntlObject(e,n){let o=this.bundle._intls.get(e);o||(o={},this.bundle._intls.set(e,o));let r=JSON.stringify(n);return o[r]||(o[r]=new e(this.bundle.locales,n)),o[r]}};f();p();function Jt(t,e){let n=Object.create(null);for(let[o,r]of Object.entries(t))e.includes(o)&&(n[o]=r.valueOf());return n}var to=["unitDisplay","currencyDisplay","useGrouping","minimumIntegerDigits","minimumFractionDigits","maximumFractionDigits","minimumSignificantDigits","maximumSignificantDigits"];function no(t,e){let n=t[0];if(n instanceof D)return new D(`NUMBER(${n.valueOf()})`);if(n instanceof K)return new K(n.valueOf(),{...n.opts,...Jt(e,to)});if(n instanceof oe)return new K(n.toNumber(),{...Jt(e,to)});throw new TypeError("Invalid argument to NUMBER")}var Li=["dateStyle","timeStyle","fractionalSecondDigits","dayPeriod","hour12","weekday","era","year","month","day","hour","minute","second","timeZoneName"];function oo(t,e){let n=t[0];if(n instanceof D)return new D(`DATETIME(${n.valueOf()})`);if(n instanceof oe||n instanceof K)return new oe(n,Jt(e,Li));throw new TypeError("Invalid argument to DATETIME")}f();p();var ro=new Map;function io(t){let e=Array.isArray(t)?t.join(" "):t,n=ro.get(e);return n===void 0&&(n=new Map,ro.set(e,n)),n}var je=class{constructor(e,{functions:n,useIsolating:o=!0,transform:r=i=>i}={}){this._terms=new Map,this._messages=new Map,this.locales=Array.isArray(e)?e:[e],this._functions={NUMBER:no,DATETIME:oo,...n},this._useIsolating=o,this._transform=r,this._intls=io(e)}hasMessage(e){return this._messages.has(e)}getMessage(e){return this._messages.get(e)}addResource(e,{allowOverrides:n=!1}={}){let o=[];for(let r=0;r<e.body.length;r++){let i=e.body[r];if(i.id.startsWith("-")){if(n===!1&&this._terms.has(i.id)){o.push(new Error(`Attempt to override an existing term: "${i.id}"`));continue}this._terms.set(i.id,i)}else{if(n===!1&&this._messages.has(i.id)){o.push(new Error(`Attempt to override an existing message: "${i.id}"`));continue}this._messages.set(i.id,i)}}return o}formatPattern(e,n=null,o=null){if(typeof e=="string")return this._transform(e);let r=new pt(this,o,n);try{return Gt(r,e).toString(r)}catch(i){if(r.errors&&i instanceof Error)return r.errors.push(i),new D().toString(r);throw i}}};f();p();var Xt=/^(-?[a-zA-Z][\w-]*) *= */gm,so=/\.([a-zA-Z][\w-]*) *= */y,Ri=/\*?\[/y,Zt=/(-?[0-9]+(?:\.([0-9]+))?)/y,Ii=/([a-zA-Z][\w-]*)/y,ao=/([$-])?([a-zA-Z][\w-]*)(?:\.([a-zA-Z][\w-]*))?/y,Oi=/^[A-Z][A-Z0-9_-]*$/,ht=/([^{}\n\r]+)/y,Di=/([^\\"\n\r]*)/y,co=/\\([\\"])/y,lo=/\\u([a-fA-F0-9]{4})|\\U([a-fA-F0-9]{6})/y,Bi=/^\n+/,uo=/ +$/,$i=/ *\r?\n/g,Fi=/( *)$/,Ui=/{\s*/y,fo=/\s*}/y,ji=/\[\s*/y,zi=/\s*] */y,Hi=/\s*\(\s*/y,qi=/\s*->\s*/y,Wi=/\s*:\s*/y,Vi=/\s*,?\s*/y,Ki=/\s+/y,ze=class{constructor(e){this.body=[],Xt.lastIndex=0;let n=0;for(;;){let g=Xt.exec(e);if(g===null)break;n=Xt.lastIndex;try{this.body.push(u(g[1]))}catch(x){if(x instanceof SyntaxError)continue;throw x}}function o(g){return g.lastIndex=n,g.test(e)}function r(g,x){if(e[n]===g)return n++,!0;if(x)throw new x(`Expected ${g}`);return!1}function i(g,x){if(o(g))return n=g.lastIndex,!0;if(x)throw new x(`Expected ${g.toString()}`);return!1}function s(g){g.lastIndex=n;let x=g.exec(e);if(x===null)throw new SyntaxError(`Expected ${g.toString()}`);return n=g.lastIndex,x}function c(g){return s(g)[1]}function u(g){let x=d(),L=m();if(x===null&&Object.keys(L).length===0)throw new SyntaxError("Expected message value or attributes");return{id:g,value:x,attributes:L}}function m(){let g=Object.create(null);for(;o(so);){let x=c(so),L=d();if(L===null)throw new SyntaxError("Expected attribute value");g[x]=L}return g}function d(){let g;if(o(ht)&&(g=c(ht)),e[n]==="{"||e[n]==="}")return b(g?[g]:[],1/0);let x=Z();return x?g?b([g,x],x.length):(x.value=te(x.value,Bi),b([x],x.length)):g?te(g,uo):null}function b(g=[],x){for(;;){if(o(ht)){g.push(c(ht));continue}if(e[n]==="{"){g.push(S());continue}if(e[n]==="}")throw new SyntaxError("Unbalanced closing brace");let X=Z();if(X){g.push(X),x=Math.min(x,X.length);continue}break}let L=g.length-1,z=g[L];typeof z=="string"&&(g[L]=te(z,uo));let U=[];for(let X of g)X instanceof mt&&(X=X.value.slice(0,X.value.length-x)),X&&U.push(X);return U}function S(){i(Ui,SyntaxError);let g=h();if(i(fo))return g;if(i(qi)){let x=T();return i(fo,SyntaxError),{type:"select",selector:g,...x}}throw new SyntaxError("Unclosed placeable")}function h(){if(e[n]==="{")return S();if(o(ao)){let[,g,x,L=null]=s(ao);if(g==="$")return{type:"var",name:x};if(i(Hi)){let z=v();if(g==="-")return{type:"term",name:x,attr:L,args:z};if(Oi.test(x))return{type:"func",name:x,args:z};throw new SyntaxError("Function names must be all upper-case")}return g==="-"?{type:"term",name:x,attr:L,args:[]}:{type:"mesg",name:x,attr:L}}return P()}function v(){let g=[];for(;;){switch(e[n]){case")":return n++,g;case void 0:throw new SyntaxError("Unclosed argument list")}g.push(N()),i(Vi)}}function N(){let g=h();return g.type!=="mesg"?g:i(Wi)?{type:"narg",name:g.name,value:P()}:g}function T(){let g=[],x=0,L;for(;o(Ri);){r("*")&&(L=x);let z=C(),U=d();if(U===null)throw new SyntaxError("Expected variant value");g[x++]={key:z,value:U}}if(x===0)return null;if(L===void 0)throw new SyntaxError("Expected default variant");return{variants:g,star:L}}function C(){i(ji,SyntaxError);let g;return o(Zt)?g=R():g={type:"str",value:c(Ii)},i(zi,SyntaxError),g}function P(){if(o(Zt))return R();if(e[n]==='"')return M();throw new SyntaxError("Invalid expression")}function R(){let[,g,x=""]=s(Zt),L=x.length;return{type:"num",value:parseFloat(g),precision:L}}function M(){r('"',SyntaxError);let g="";for(;;){if(g+=c(Di),e[n]==="\\"){g+=V();continue}if(r('"'))return{type:"str",value:g};throw new SyntaxError("Unclosed string literal")}}function V(){if(o(co))return c(co);if(o(lo)){let[,g,x]=s(lo),L=parseInt(g||x,16);return L<=55295||57344<=L?String.fromCodePoint(L):"\uFFFD"}throw new SyntaxError("Unknown escape sequence")}function Z(){let g=n;switch(i(Ki),e[n]){case".":case"[":case"*":case"}":case void 0:return!1;case"{":return O(e.slice(g,n))}return e[n-1]===" "?O(e.slice(g,n)):!1}function te(g,x){return g.replace(x,"")}function O(g){let x=g.replace($i,`
`),L=Fi.exec(g)[1].length;return new mt(x,L)}}},mt=class{constructor(e,n){this.value=e,this.length=n}};var po=`
admin-title = Administration
admin-no-access = Only the owner and administrators can open this page.
admin-offline = You're not connected. This page updates when the connection is back.
admin-load-failed = This page could not be loaded. Check your connection, and reload.
admin-invitations = Invitations
admin-settings = Settings
admin-servers = Servers
admin-audit = Audit log
admin-retry = Try again
admin-refresh = Refresh
admin-show-more = Show more


admin-manage-account = Manage account
admin-filter-everyone = Everyone
admin-filter-admins = Administrators
admin-filter-suspended = Suspended
admin-note-admin = administrator
admin-note-linked = single sign-on
admin-note-second-factor = two-factor
admin-note-login-expired = login expired
admin-provider-admin = A group at your single sign-on provider makes them an administrator. You can change that only there.
admin-owner-manages = Only the owner can manage this account.
admin-show-audit = Show in audit log
admin-appoint = Make administrator
admin-appoint-question = Make { $nick } an administrator?
admin-appoint-effect = They can invite and suspend people, moderate public rooms, change most settings and read the audit log. They get no access to private rooms.
admin-dismiss = Remove as administrator
admin-suspend-reason = Reason, which they will see (optional)
admin-unlink = Unlink from single sign-on
admin-unlink-question = Unlink { $nick } from single sign-on?
admin-unlink-effect = They can no longer log in to this account through the provider. Afterwards, send them a reset link so that they can set a password.


admin-invitations-hint = Anyone with an invitation link can join, until it is used up, is revoked or expires after a week.
admin-note-default = for newcomers
admin-note-archived = archived
admin-note-no-moderator = no moderator
admin-open-room = Open room


admin-group-general = General
admin-group-access = Access and security
admin-group-messages = Messages
admin-group-files = Files
admin-erase-audit-question = Erase older entries?
admin-erase-audit = Erase older entries
admin-require-question = Require two-factor authentication?
admin-require = Require it
admin-require-effect = Everyone who logs in with only a password, including you, must set it up before they can continue. It doesn't apply to single sign-on or to accounts without a password.


admin-servers-up =
    { $count ->
        [one] The server is reachable
       *[other] { $up } of { $count } servers reachable
    }
admin-no-problems = No problems have been reported.
admin-servers-down = People can keep chatting. A server catches up when it is back.
admin-health-private = Only the owner and administrators see this.


admin-category-all = All actions
admin-category-roles = Roles
admin-category-moderation = Moderation
admin-category-accounts = Accounts
admin-category-integrations = Integrations
admin-category-data = Data
admin-audit-person = Filter by person
admin-audit-only = By or about { $nick }
admin-audit-until = until { $day }, { $time }
admin-audit-partial = Recent entries may be missing until all servers are reachable.
admin-audit-unsupported = The audit log starts once the servers are upgraded.
admin-load-older = Load older entries


time-today = today
time-seconds = { $count } s
time-minutes = { $count } min
time-hours = { $count } h
time-days =
    { $count ->
        [one] { $count } day
       *[other] { $count } days
    }
size-bytes = { $amount } B
size-kilobytes = { $amount } kB
size-megabytes = { $amount } MB
size-gigabytes = { $amount } GB


app-cancel = Cancel
app-close = Close
app-please-wait = Please wait\u2026
app-nickname = Nickname
app-password = Password
app-log-in = Log in
app-loading = Loading\u2026
app-set-a-password = Set a password
app-new-password = New password
app-log-out = Log out
app-revoke = Revoke
app-save = Save
app-try-again = Try again
app-close-panel = Close { $panel }
app-still-trying = Still trying. The chat can't save your password right now.
app-start-failed = The app couldn't start: { $reason }


language-label = Language
language-automatic = Same as the browser
language-failed = That language couldn't be loaded. Check your connection and try again.


login-forgot-password = Forgot your password? Ask the owner of this chat for a reset link.
login-nickname-taken = The nickname @{ $nick } is taken. Choose another one, or log in if it is yours.
login-your-name = Your name
login-nickname-preview = People can mention you as { $nick }.
login-change-nickname = Change nickname
login-connecting = Connecting\u2026
login-join = Join
login-nothing-needed = No email or password needed.
login-ask-for-invitation = New here? Ask a member for an invitation link.
login-im-new-here = I'm new here
login-i-have-an-account = I have an account
login-to-see-message = Join or log in to see this message.
login-home-screen = This app doesn't share your browser's login. To use the same account, choose { $button }.
login-slogan = Chat that does not go down.
login-invited-to-room = You are invited to { $room }.
login-members-only = This invitation is for people who already have an account.
login-become-the-owner = Become the owner
login-existing-account = I already have an account
login-no-password-hint = No password? Open this link in the browser where you already use the chat.
login-continue-without-this-link = Continue without this link
login-link-expired = This link has expired
login-invitation-expired = This invitation has expired
login-link-used-up = This chat already has an owner
login-invitation-used-up = This invitation has already been used
login-link-revoked = This link was revoked
login-invitation-revoked = This invitation was revoked
login-link-unknown = This link was not found
login-invitation-unknown = This invitation was not found
login-check-link = Check that you copied the whole link, or try again in a moment.
login-new-owner-link = For a new link, run { $command } on a server.
login-ask-sender = You can ask the person who sent it for a new one.
login-set-up-your-chat = Set up your chat
login-owner-introduction = This link makes you the owner. You name the chat and invite people to it.
login-invited = You are invited to join this chat.
login-invited-room = You are invited to join { $room }.
login-invited-by = { $creator } invited you to join this chat.
login-invited-by-room = { $creator } invited you to join { $room }.
login-password-reminder = Password reminder
login-reminder-owner = You own this chat, but your account exists only in this browser. Set a password so you don't lose it.
login-reminder = Your account exists only in this browser. Set a password so you don't lose it.
login-not-now = Not now
login-name-refused = Your name \u201C{ $name }\u201D wasn't saved: { $reason }
login-change-name = Change name


reset-mismatch = The passwords don't match.
reset-title = Reset your password
reset-incomplete = This link is incomplete. Copy all of it, or ask the owner for a new one.
reset-choose = Choose a new password for { $name }, with at least 8 characters. All other devices will be logged out.
reset-logs-out = This logs { $name } out of this browser. If that account has no password, it will be lost.
reset-repeat-the-password = Repeat the password
reset-saving = Saving\u2026
reset-set-password = Set password
reset-button = Reset password\u2026
reset-question = Reset the password of { $nick }?
reset-create-reset-link = Create reset link
reset-effect = Whoever opens the link chooses a new password and takes over the account, and all its devices are logged out. { $nick } will see that you made the link. Any earlier reset link stops working.
reset-link-title = Password reset link
reset-send-link = Send this link to { $nick } privately. It works once, for a day.
reset-link-label = Reset link
reset-creating-link = Creating link\u2026


account-my-account = My account
account-registered = You can log in as { $nick } from any device.
account-was-reset = Your password was reset with a link from { $nick }: { $day }, { $time }.
account-switch = Log in to another account
account-switch-warning = Your account has no password, so you will lose it if you log in to another one.
account-api-tokens = API tokens
account-log-out-browser = Log out of this browser
account-log-out-browser-button = Log out of this browser\u2026
account-log-out-without-password = Log out without a password?
account-log-out-warning = Without a password you can't log in again, and you lose your rooms and direct messages. Only the owner of this chat could restore your account. To keep it, cancel and set a password first.
account-register-introduction = Your account exists only in this browser. Set a password to reserve your nickname and log in from any device.
account-register = Set a password
account-first-password = New password (at least 8 characters)
account-other-nickname = Account nickname
account-logged-in-devices = Logged-in devices
account-device-since = since { $day }, { $time }
account-this-device = this device
account-change-password = Change password
account-save-password = Save password
account-current-password = Current password
account-password-changed = Password changed. Your other devices must log in again with the new password.
deletion-delete-account = Delete account\u2026
deletion-delete-my-account = Delete my account\u2026
deletion-question = Delete the account { $nick }?
deletion-delete-your-account = Delete your account?
deletion-delete-account-button = Delete account
deletion-effect = They are logged out everywhere and leave all rooms, and anyone can take their name.
deletion-own-effect = You are logged out everywhere and leave all rooms, and anyone can take your name.
deletion-you-cant-undo-this = You can't undo this.
deletion-messages = Also delete all their messages and reactions
deletion-own-messages = Also delete all my messages and reactions
deletion-transfer-first = To delete your account, first transfer ownership of this chat.
deletion-deleting-your-account = Deleting your account\u2026


inviting-invite-people = Invite people
inviting-not-allowed = Only the owner and people chosen by the owner can invite newcomers.
inviting-members-only = Your link works for people who already have an account.
inviting-link-works =
    { $count ->
        [one] This link works for { $count } person and expires in a week.
       *[other] This link works for { $count } people and expires in a week.
    }
inviting-link-adds = It adds them to { $room }.
inviting-copy-now = Copy it now: it can't be shown again.
inviting-create-another-link = Create another link
inviting-create-link = Create link
inviting-number-of-people = Number of people
inviting-add-to-room = Add them to { $room }
inviting-open-link = Anyone who opens this link can join.
inviting-invitation-link = Invitation link
inviting-copy-link = Copy link
inviting-copied = Copied
inviting-from = From { $creator }
inviting-from-to-private = From { $creator } to a private room
inviting-from-to = From { $creator } to { $room }
inviting-active-invitations = Active invitations
inviting-link-above = (the link above)
inviting-usage = { $used } of { $people } used \xB7 expires { $day }
inviting-revoke-this-invitation = Revoke this invitation?
inviting-revoke-invitation = Revoke invitation
inviting-revoke-effect = Its link stops working permanently. People who have already joined stay.
inviting-more = And { $count } more.
inviting-more-ways-to-revoke = More ways to revoke
inviting-revoke-pasted-link = Revoke pasted link
inviting-paste-a-link = Paste a link
inviting-revoke-all-invitations = Revoke all invitations?
inviting-revoke-all = Revoke all
inviting-revoke-all-effect = Every link in this list stops working permanently. People who have already joined stay.


admin-search-people = Search people
admin-tab-rooms = Rooms { $count }
admin-search-rooms = Search rooms
admin-tab-imported = Imported { $count }
admin-search-imported = Search imported
admin-show = Show
admin-no-results = No results.
admin-note-owner = owner
admin-note-can-invite = can invite
admin-note-suspended = suspended
admin-note-no-password = no password
admin-note-online = online
admin-note-offline-for = offline for { $duration }
admin-note-away = away
admin-note-offline = offline
admin-you-are-owner = You own this chat. To transfer it, choose another person.
admin-lift-suspension = Lift suspension
admin-disallow-inviting = Disallow inviting
admin-allow-inviting = Allow inviting
admin-suspend-question = Suspend { $nick }?
admin-suspend = Suspend
admin-suspend-effect = They are disconnected and can't use this chat until you lift the suspension.
admin-transfer-question = Transfer ownership to { $nick }?
admin-transfer-ownership = Transfer ownership
admin-transfer-effect = They become the owner of this chat, and you stop being its owner. You can't undo this here.
admin-members =
    { $count ->
        [one] { $count } member
       *[other] { $count } members
    }
admin-moderators =
    { $count ->
        [one] This room has { $count } moderator.
       *[other] This room has { $count } moderators.
    }
admin-make-moderator = Make moderator
admin-moderator-nickname = Nickname of the new moderator
admin-release-question = Release the name { $nick }?
admin-release-name = Release name
admin-release-effect = Anyone can then take this name. Do this only for someone who won't come back.
admin-name-your-chat = Name your chat
admin-chat-name-hint = Everyone sees this name in the sidebar and on invitations. You can change it later.
admin-save-name = Save name
admin-chat-name = Chat name
admin-saved = Saved.
admin-settings-hint = These apply to everyone. Leave a field empty to use its default.
admin-more-limits = More limits
admin-erase-older-messages = Erase older messages?
admin-erase-older-messages-button = Erase older messages
admin-default = Default: { $value }
admin-yes = Yes
admin-no = No


imported-public-rooms =
    { $count ->
        [one] { $count } public room
       *[other] { $count } public rooms
    }
imported-private-rooms =
    { $count ->
        [one] { $count } private room
       *[other] { $count } private rooms
    }
imported-bot = bot
imported-unassigned = unassigned
imported-assigned = assigned to { $holder }
imported-source = { $id } from { $source }, in { $rooms }.
imported-nickname = Nickname of the account to assign it to
imported-unknown-nickname = No user has that nickname. They must join this chat first.
imported-assign = Assign\u2026
imported-unassign-question = Unassign the imported { $name }?
imported-unassign = Unassign
imported-unassign-effect = { $holder } loses its rooms, and can no longer edit or delete its messages.
imported-assign-question = Assign the imported { $name } to { $nick }?
imported-assign-identity = Assign identity
imported-assign-effect = { $nick } takes its place in { $rooms }, including direct conversations. They can read those, and edit or delete its messages.
imported-holder-loses = { $holder } loses that access.
imported-check = Anyone can choose a name, so check who uses this account.
imported-check-no-password = Anyone can choose a name, so check who uses this account. It has no password.


credentials-webhook-introduction = A webhook lets another program post in this room. It accepts the same requests as Slack's incoming webhooks.
credentials-webhook-name = Name on its messages
credentials-webhook-create = Create webhook
credentials-webhook-create-another = Create another webhook
credentials-webhook-active = Active webhooks
credentials-webhook-none = No webhooks.
credentials-webhook-caution = Copy the URL now: it can't be shown again. Anyone who has the URL can post in this room.
credentials-webhook-secret = New URL
credentials-webhook-copy = Copy URL
credentials-webhook-revoke = Revoke webhook
credentials-webhook-revoke-question = Revoke the webhook { $name }?
credentials-webhook-after-revoking = Its URL stops working permanently. Its messages stay.
credentials-token-introduction = A token lets a program read and post as you through the HTTP API. It stops working if you set or change your password, or if the device that created it is logged out from another one.
credentials-token-name = What it is for
credentials-token-create = Create token
credentials-token-create-another = Create another token
credentials-token-active = Active tokens
credentials-token-none = No tokens.
credentials-token-caution = Copy the token now: it can't be shown again. Anyone who has the token can read your messages and post as you.
credentials-token-secret = New token
credentials-token-copy = Copy token
credentials-token-revoke = Revoke token
credentials-token-revoke-question = Revoke the token { $name }?
credentials-token-after-revoking = Programs that use it lose access permanently.
credentials-webhooks = Webhooks of { $room }
credentials-api-tokens = API tokens
credentials-created = Created { $day } \xB7 ID { $id }
credentials-created-by = Created { $day } by { $creator } \xB7 ID { $id }
credentials-paused = Paused while its creator is removed, banned or suspended.


restrictions-mask = Name or mask, such as spam*
restrictions-key = Key
restrictions-key-remove = Remove key { $value }
restrictions-key-effect = People need the key or an invitation to join, and only members can read the room.
restrictions-new-key = New key
restrictions-member-limit = Member limit
restrictions-member-limit-remove = Remove member limit { $value }
restrictions-member-limit-effect = While the room is full, people need an invitation to join.
restrictions-number-of-members = Number of members
restrictions-voiced-member = Voiced member
restrictions-voiced-member-remove = Remove voiced member { $value }
restrictions-voiced-member-effect = They can post while only moderators can.
restrictions-members-name = Member's name
restrictions-ban = Ban
restrictions-ban-remove = Remove ban { $value }
restrictions-ban-effect = People who match can't join or read the room. Members who match can't post.
restrictions-ban-exception = Ban exception
restrictions-ban-exception-remove = Remove ban exception { $value }
restrictions-ban-exception-effect = Ban masks don't apply to people who match.
restrictions-standing-invitation = Standing invitation
restrictions-standing-invitation-remove = Remove standing invitation { $value }
restrictions-standing-invitation-effect = Anyone who takes a matching name can join, even if the room is private.
restrictions-title = Restrictions of { $room }
restrictions-topic-lock = Only moderators can set the topic
restrictions-current-restrictions = Current restrictions
restrictions-none = No key, member limit, voiced members or bans.
restrictions-remove = Remove
restrictions-add-a-restriction = Add a restriction
restrictions-add-or-change = Add or change


notify-do-not-disturb = Do not disturb
notify-quiet-until = Quiet until { $time }
notify-paused-until = Paused until { $time }
notify-paused-until-day = Paused until { $day }, { $time }
notify-30-minutes = 30 minutes
notify-1-hour = 1 hour
notify-4-hours = 4 hours
notify-until-tomorrow = Until tomorrow
notify-until-morning = Until this morning
notify-until-i-resume = Until I resume
notify-notifications = Notifications
notify-scope = These settings apply on all your devices.
notify-resume-notifications = Resume notifications
notify-quiet-hours-every-day = Quiet hours every day
notify-weekend = Other hours at weekends
notify-weekend-all-day = All of Saturday and Sunday
notify-urgent = Always notify me of urgent messages
notify-urgent-hint = Also in muted conversations, and while notifications are paused.
notify-requires-at = Mention me only with @
notify-requires-at-hint = Useful if your nickname is also a common word.
notify-from = From
notify-until = Until
notify-time-zone = Time zone: { $zone }
notify-choose-two-different-times = Choose two different times.
notify-save-in-zone = Save in { $zone }
notify-set-up-notifications = Set up notifications\u2026
notify-switch = Notify me of mentions and direct messages
notify-send-a-test-notification = Send a test notification
notify-needs-https = Notifications need HTTPS. Ask the owner of this chat for an https:// address.
notify-needs-newer-ios = Notifications need iOS 16.4 or later.
notify-browser-cant-show-notifications = This browser can't show notifications.
notify-blocked-ios = Notifications are blocked. Allow them in the Settings app.
notify-blocked = Notifications are blocked. Allow them in your browser's settings for this site.
notify-no-push = Only while chatty is open: this browser has no push notifications.
notify-push-failed = Only while chatty is open: { $reason }.
notify-no-push-service = Only while chatty is open: the browser's push service is unavailable, as in a private window.
notify-push-works = Also while chatty is closed.
notify-setting-up = Setting up\u2026
notify-test-failed = The test failed: { $reason }.
notify-sending = Sending\u2026
notify-test-accepted = The push service accepted it. If nothing appears, check this device's notification settings.


ios-title = Add chatty to your Home Screen
ios-introduction = On an iPhone or iPad, notifications only work from the Home Screen, with iOS 16.4 or later.
ios-step-password = { $button } first. Your account exists only in this browser, so you can't use it from the Home Screen without one.
ios-step-add = Tap { $share } in the browser's toolbar or menu, then { $add }.
ios-share = Share
ios-add-to-home-screen = Add to Home Screen
ios-step-log-in = Open chatty from your Home Screen, and log in with your nickname and password.
ios-step-enable = Tap { $button }.
ios-enable-notifications = Enable notifications


push-title = { $author } in { $room }
push-urgent = Urgent: { $title }
push-new-message = You have a new message.
push-renew = Open chatty to keep receiving notifications.
push-test = This is a test notification.
push-hidden-text = New message


activity-panel-all = All
activity-panel-unread = Unread
activity-panel-mentions = Mentions
activity-panel-threads = Threads
activity-panel-empty-all = Nothing yet. Mentions of you, and replies in threads that you follow, appear here.
activity-panel-empty-unread = You're all caught up.
activity-panel-empty-mentions = Nobody has mentioned you yet.
activity-panel-empty-threads = No replies yet. You follow a thread when you start it, reply to it or are mentioned in it.
activity-panel-empty-saved = Nothing saved. To keep a message here, choose Save for later in its menu.
activity-panel-saved = Saved
activity-panel-activity = Activity
activity-panel-mark-all-as-read = Mark all as read
activity-panel-filter = Filter
activity-panel-show-older = Show older
activity-panel-incomplete = Some items may be missing. Try again in a moment.
activity-panel-unread-prefix = Unread:
activity-panel-remove = Remove: { $title }, from { $author }
activity-panel-mark-read = Mark as read: { $title }, from { $author }


search-panel-results-for = Results for \u201C{ $query }\u201D
search-panel-search = Search
search-panel-search-messages = Search messages
search-panel-submit = Search
search-panel-filters = Filters
search-panel-in = In
search-panel-everywhere = Everywhere
search-panel-from = From
search-panel-anyone = Anyone
search-panel-on-or-after = On or after
search-panel-before = Before
search-panel-hint = Search all rooms and direct messages that you can read. Put a phrase in "quotes".
search-panel-searching = Searching\u2026
search-panel-count = Results shown: { $count }
search-panel-no-recent-messages-match = No recent messages match.
search-panel-no-results = No messages found. Try other words or fewer filters.
search-panel-incomplete = Some messages may be missing, because search is still catching up. Try again later.
search-panel-more-results = More results
search-panel-in-room = in { $name }
search-panel-in-direct = in your messages with { $name }


shortcuts-key-ctrl = Ctrl
shortcuts-key-alt = Alt
shortcuts-key-shift = Shift
shortcuts-key-enter = Enter
shortcuts-key-esc = Esc
shortcuts-key-tab = Tab
shortcuts-key-page = Page
shortcuts-key-home = Home
shortcuts-key-end = End
shortcuts-jump = Jump to a conversation or person, or join a room
shortcuts-search-messages = Search messages
shortcuts-activity = Activity
shortcuts-next-unread-conversation = Next unread conversation
shortcuts-first-unread-message = First unread message
shortcuts-nth-conversation = Conversation 1 to 9 in the sidebar
shortcuts-previous-or-next-conversation = Previous or next conversation
shortcuts-scroll = Scroll up or down one page
shortcuts-oldest-or-newest = Oldest or newest message, if the message field is empty
shortcuts-select-message = Select a message. \u2191 \u2193 select another, Enter opens its menu, and Tab reaches its buttons
shortcuts-escape = Cancel an edit or reply, close a dialog or panel, or jump to the newest message
shortcuts-send-the-message = Send the message
shortcuts-start-a-new-line = Start a new line
shortcuts-edit-last-message = Edit your last message, if the message field is empty
shortcuts-recall = Recall messages and commands that you sent
shortcuts-complete = Complete a name, a command or an :emoji:
shortcuts-keyboard-shortcuts = Keyboard shortcuts
shortcuts-commands = Commands
shortcuts-commands-hint = Type /help for a list of commands.


browser-unreachable = the server is unreachable
browser-not-ready = the server is not accepting connections
browser-closed = the connection was closed
browser-no-storage = browser storage is unavailable
browser-outbox-not-saved = Unsent messages will be lost if you close this tab: { $reason }


device-name = { $browser } on { $system }
device-unknown-browser = a browser
device-mac = a Mac
device-chromebook = a Chromebook

apps-admin-title = Apps
apps-tag = app
apps-private = Only you can see this.
apps-dismiss = Dismiss
apps-recipient = This command goes to the app { $name }.
apps-hint = An app is a program with its own account, such as a bot that was written for Slack. It reads the rooms that it is in.
apps-admin-create = Create an app
apps-admin-name = Name
apps-commands = Commands, such as /deploy
apps-url = Request URL, unless it uses Socket Mode
apps-secrets = Give these variables to the app. They are not shown again.
apps-done = Done
apps-save = Save
apps-saved = Saved.
apps-connected = Connected
apps-not-connected = Not connected
apps-paused = Paused
apps-responsible = Responsible: { $name }
apps-refused = Last refused { $time }: { $error }
apps-missed = Events that it missed while it was away: { $count }
apps-add = Add to room
apps-replace = Replace tokens
apps-replace-effect = The app stops working until you give it the new tokens.
apps-remove = Remove app
apps-remove-effect = Its tokens end and it leaves all rooms. Its messages stay.
apps-only-posts = can only post

audit-operator = A server operator
audit-erasure-warning = This permanently erases audit log entries that are older than { $days } days.
administrator-protected = administrators can't do that to the owner or to an administrator
administrator-cannot-close = you couldn't undo that, because administrators moderate only listed public rooms without a key; ask the room's moderators or the owner
user-must-register = this chat requires two-factor authentication, so { $nick } has to set a password first
administrator-must-register = this chat requires two-factor authentication, so set a password before you administer it
administrator-by-group = { $nick } is an administrator through single sign-on; remove them from the group at the provider
chat-setting-audit-days = Days to keep the audit log
chat-setting-audit-days-description = Older entries of the audit log are erased. 0 means no limit.

audit-ownership-claimed = { $actor } became the owner with a link
audit-ownership-transferred = { $actor } made { $target } the owner
audit-owner-link-created = { $actor } created an owner link
audit-administrator-added = { $actor } made { $target } an administrator
audit-administrator-removed = { $actor } removed { $target } as an administrator
audit-administrator-group-joined = { $target } became an administrator through single sign-on
audit-administrator-group-left = { $target } is no longer an administrator through single sign-on
audit-inviter-added = { $actor } allowed { $target } to invite people
audit-inviter-removed = { $actor } stopped { $target } from inviting people
audit-moderator-added = { $actor } made { $target } a moderator of { $room }
audit-moderator-removed = { $actor } removed { $target } as a moderator of { $room }
audit-voice-given = { $actor } let { $target } post in { $room } while it is moderated
audit-voice-removed = { $actor } stopped { $target } from posting in { $room } while it is moderated
audit-room-transferred = { $actor } transferred { $room } to { $target }
audit-user-kicked = { $actor } removed { $target } from { $room }
audit-user-admitted = { $actor } invited { $target } to { $room }
audit-user-added = { $actor } added { $target } to { $room }
audit-user-banned = { $actor } banned { $target } from { $room }
audit-ban-lifted = { $actor } unbanned { $target } from { $room }
audit-ban-mask-added = { $actor } added a ban mask to { $room }
audit-ban-mask-removed = { $actor } removed a ban mask from { $room }
audit-read-only-set = { $actor } made { $target } read-only in { $room }
audit-read-only-lifted = { $actor } let { $target } post in { $room } again
audit-user-suspended = { $actor } suspended { $target }
audit-emoji-removed = { $actor } removed a custom emoji of { $target }
audit-reaction-cleared = { $actor } removed a reaction from a message by { $target } in { $room }
audit-suspension-lifted = { $actor } lifted the suspension of { $target }
audit-message-deleted = { $actor } deleted a message by { $target } in { $room }
audit-reset-link-created = { $actor } created a password reset link for { $target }
audit-reset-link-revoked = { $actor } revoked the password reset link for { $target }
audit-password-reset = { $actor } used a password reset link
audit-second-factor-added = { $actor } set up two-factor authentication
audit-second-factor-removed = { $actor } turned off two-factor authentication
audit-provider-linked = { $actor } started using single sign-on
audit-provider-unlinked = { $actor } unlinked { $target } from single sign-on
audit-device-approved = { $actor } approved a new device
audit-device-revoked = { $actor } logged out a device
audit-name-released = { $actor } released the name of { $target }
audit-password-set = { $actor } set a new password
audit-app-password-created = { $actor } created an app password
audit-app-password-revoked = { $actor } revoked an app password
audit-certificate-added = { $actor } added an IRC certificate
audit-account-deleted = { $actor } deleted the account { $target }
audit-account-erased = { $actor } deleted the account { $target } and its messages
audit-invitation-created = { $actor } created an invitation
audit-room-invitation-created = { $actor } created an invitation to { $room }
audit-invitation-used = { $actor } accepted an invitation from { $target }
audit-invitation-revoked = { $actor } revoked an invitation from { $target }
audit-all-invitations-revoked = { $actor } revoked all invitations in their list
audit-token-created = { $actor } created an API token
audit-token-revoked = { $actor } revoked an API token
audit-webhook-created = { $actor } created the webhook { $target } in { $room }
audit-webhook-revoked = { $actor } revoked the webhook { $target } in { $room }
audit-room-renamed = { $actor } renamed { $room }
audit-room-access-changed = { $actor } changed who can join, find or post in { $room }
audit-room-retention-changed = { $actor } changed how long { $room } keeps messages
audit-room-archived = { $actor } archived { $room }
audit-room-unarchived = { $actor } unarchived { $room }
audit-room-deleted = { $actor } deleted { $room }
audit-made-external = { $actor } made { $target } an external member, or changed their end date
audit-made-full-member = { $actor } made { $target } a full member
audit-external-invitation-created = { $actor } created an invitation to { $room } for external members
audit-user-group-changed = { $actor } changed a user group
audit-user-group-removed = { $actor } removed a user group
audit-setting-changed = { $actor } changed a setting
audit-setting-reset = { $actor } reset a setting to its default
audit-chat-renamed = { $actor } renamed the chat
audit-default-room-added = { $actor } made { $room } a default room
audit-default-room-removed = { $actor } removed { $room } from the default rooms
audit-import-started = { $actor } started an import
audit-identity-assigned = { $actor } assigned an imported identity to { $target }
audit-identity-unassigned = { $actor } unassigned the imported identity { $target }
audit-export-started = { $actor } started an export
audit-backup-started = { $actor } started a backup
audit-purge-started = { $actor } started a purge
audit-someone = someone
audit-private-room = a private room
audit-join-link-created = { $actor } created a link for adding servers
audit-join-links-revoked = { $actor } revoked all links for adding servers
audit-server-added = { $actor } added a server
audit-server-removal-started = { $actor } started removing a server
audit-server-moved = { $actor } changed a server's address or site
audit-cluster-recovered = { $actor } recovered the chat after servers were lost
audit-keys-replaced = { $actor } replaced the servers' keys

audit-app-created = { $actor } created the app { $target }
audit-app-changed = { $actor } changed the app { $target }
audit-app-tokens-replaced = { $actor } replaced the tokens of the app { $target }
audit-app-removed = { $actor } removed the app { $target }
audit-poll-closed = { $actor } closed a poll by { $target } in { $room }
audit-provider-refused = The sign-on provider ended the access of { $target }

call-title = Call
call-start = Start call
call-join = Join call
call-join-short = Join
call-show = Show the call
call-back = Back to the chat
call-chat = Show the chat
call-chat-short = Chat
call-started = { $name } started a call
call-people = In the call: { $count }
call-duration = Call \xB7 { $minutes } min
call-connecting = Connecting\u2026
call-reconnecting = Reconnecting\u2026
call-you = You
call-mute = Mute
call-unmute = Unmute
call-muted = Muted
call-camera = Camera
call-stop-camera = Stop camera
call-share = Share screen
call-stop-sharing = Stop sharing
call-is-sharing = { $name } is sharing
call-full-screen = Full screen
call-leave = Leave
call-leave-long = Leave the call
call-devices = Choose devices
call-microphone = Microphone
call-speaker = Speaker
call-incoming = Incoming call
call-is-calling = is calling you
call-is-calling-group = is calling in your conversation with { $name }
call-answer = Answer
call-decline = Decline
call-declined = Declined by { $names }
call-out-of-reach = Out of reach at { $site }: { $count }
call-will-rejoin = { $names } will rejoin automatically
call-too-slow = The link to { $names } is too slow for a call. Messages still arrive.
call-too-slow-for-video = The link to { $names } is too slow for video.
call-listen-only = You can't post here, so you can only listen.
call-no-microphone = Nobody can hear you. Connect a microphone and allow it in your browser, then unmute.
call-no-camera = Connect a camera and allow it in your browser.
call-unavailable = The call couldn't start. Check your connection, and that this page uses HTTPS.
call-no-answer = The server hasn't answered. Check your connection.
call-unreachable = No sound gets through to { $addresses }. A firewall blocks it, or the server's address for clients is wrong. Tell your administrator.
call-test = Test my connection
call-testing = Testing\u2026
call-test-works = Calls work.
call-test-tcp = Calls work, but may stutter, because { $addresses } is blocked.


code-required = this account also needs a code from its authenticator app
code-wrong = wrong code; check it and your device's clock
code-used = that code was already used; use the next one
code-unreadable = your authenticator app stopped working when the chat's keys were replaced; use a recovery code and set it up again, or ask the owner for a reset link
codes-throttled = too many wrong codes; use a recovery code, or try again tomorrow. If they weren't yours, change your password
setup-code-wrong = that code doesn't match the new key; check the app and your device's clock
second-factor-required = this chat requires two-factor authentication; log in to set it up
second-factor-must-stay = this chat requires two-factor authentication; you can set it up again, but not turn it off
second-factor-changed = this account's two-factor authentication was changed; log in again
own-second-factor-first = set up two-factor authentication for your own account first
credentials-not-here = this server has not received your last password change; try again later
chat-setting-require-second-factor = Require two-factor authentication
chat-setting-require-second-factor-description = Whether everyone who has a password also needs a code from an authenticator app.


login-expired = your single sign-on has expired; log in again, which also resumes your other devices
provider-proof-ended = that login is no longer valid; start again
provider-no-account = you have no account here yet; create or link one
provider-not-linked = that account doesn't use single sign-on
provider-identity-linked = you have already linked the account { $nick }; the owner can unlink it
provider-account-linked = that account is linked to someone else; the owner can unlink it
provider-link-changed = this account's single sign-on was changed; log in again
provider-has-no-password = this account uses single sign-on instead of a password
password-replaced-by-provider = single sign-on replaced this password; ask the owner for a reset link
link-needs-password = log in with that account's password to link it
unlink-needs-password = set a password first, or you would be locked out
reset-user-linked = { $nick } uses single sign-on. To give them a password, unlink their account first.


device-revoked = this device was logged out; log in again
devices-need-login = set a password first, to use your account on other devices
login-not-recorded = the chat has no record of this login, because it was restored from a backup or a server lost its data; log in again
login-not-here = this server has not received your login yet; try again later, or log in again
approval-pending = this device has not been approved yet
approval-unknown = no device is waiting with that code; check it, and keep the new device connected
limit-approvers = log out the devices that you no longer use first
app-password-exists = you already have an app password with that name; revoke it, or choose another name
app-login-restricted = an app password or a certificate can't do that; use a device on which you logged in


why-code-required = a code from your authenticator app is required
why-wrong-code = that code was not accepted
why-second-factor-required = set up two-factor authentication first
why-login-expired = your login has expired; log in again
why-no-account-yet = create or link an account first
why-approval-pending = the device has not been approved yet

email-refused-addresses = The mail server refused your emails to { $addresses }. Check the spelling.

later-send = Send later
later-write-first = Write the message first, then choose its time here.
later-in-20-minutes = In 20 minutes
later-in-1-hour = In 1 hour
later-tomorrow = Tomorrow
later-monday = Monday
later-pick = Pick a time\u2026
later-time = Date and time
later-past = That time has passed. Choose a later one.
later-today-at = today { $time }
later-tomorrow-at = tomorrow { $time }

reminder-set = Remind me
reminder-at = Reminder: { $when }
reminder-remove = Remove the reminder
reminder-done = Done: { $text }

saved-reminders = Reminders
saved-scheduled = Scheduled
saved-drafts = Drafts
saved-no-reminders = No reminders. To set one, choose Remind me in a message's menu.
saved-no-scheduled = Nothing is scheduled. To send a message later, write it and use the arrow next to Send.
saved-no-drafts = No drafts on this device.
saved-lost-conversation = A conversation that you are no longer in

scheduled-note =
    { $count ->
        [one] { $count } message scheduled for { $when }
       *[other] { $count } messages scheduled, the next for { $when }
    }
scheduled-note-failed =
    { $count ->
        [one] { $count } scheduled message was not sent
       *[other] { $count } scheduled messages were not sent
    }
scheduled-view = View
scheduled-failed = Not sent: { $reason }
scheduled-edit = Edit scheduled message
scheduled-text = Message
scheduled-send-now = Send now
scheduled-cancel = Cancel scheduled message
scheduled-delete = Delete unsent message
scheduled-cancel-effect = Its text is deleted. Until the cancellation is confirmed, it may still go out.
scheduled-pending = Waiting for confirmation. Until then, a cancelled message may still go out.
scheduled-unconfirmed = A server has not confirmed the cancellation, so the message may still go out. If it does, it is deleted once that server is back.

poll-title = Poll
poll-question = Question
poll-option = Option { $number }
poll-multiple = Allow several choices
poll-hint = Votes are not anonymous: everyone who sees the poll sees who chose what. It can't be edited once it is sent.
poll-incomplete = A poll needs a question and at least two options, all different.
poll-send = Send poll
poll-votes =
    { $count ->
        [one] { $count } vote
       *[other] { $count } votes
    }
poll-choose-one = Choose one
poll-choose-any = Choose any
poll-is-closed = Closed
poll-not-anonymous = Not anonymous
poll-voters = Who voted
poll-more-voters = { $count } more
poll-close = Close poll
poll-close-effect = Nobody can vote or change their vote afterwards.

preview-remove = Remove the preview

forward-action = Forward
forward-title = Forward message
forward-to = To
forward-choose = Choose a conversation
forward-comment = Comment (optional)
forward-from = Forwarded from { $room }
forward-original = Forwarded message

groups-title = User groups
groups-hint = Mention a group, such as @on-call, to notify its members. A group gives no access to any room.
groups-create = Create a group
groups-name = Name, such as on-call
groups-taken = There already is a group with this name.
groups-members = Members
groups-no-members = No members
groups-editors = Who can change the members, besides administrators
groups-edit-named = Edit @{ $name }
groups-remove = Remove group
groups-remove-effect = Mentioning it will notify nobody. Earlier messages don't change.
forward-private = This message is private. Anyone who is not in its conversation ({ $name }) sees only your comment.
quotation-from = Quoted from { $room }
quotation-original = Quoted message
poll-voter-count =
    { $count ->
        [one] { $count } voter
       *[other] { $count } voters
    }


imported-not-joined = { $name } hasn't joined yet. You can send them messages once they have.
imported-never-unread = An imported message can't be marked as unread. Save it for later instead.
imported-older-conversations = Older conversations

approval-timed-out = this device was not approved within ten minutes; try again with a new code
login-other-account = that login belongs to another account
view-verify-without-login = No login is waiting for a code. Start with /login NAME PASS.
view-verify-prompt = Enter the code from your authenticator app, or a recovery code.
view-approve-question = This gives \u201C{ $name }\u201D full access to your account. Never approve a code that someone sent you. If it is your device, enter /approve yes.
view-approve-done = Approved { $name }.


signin-with = Log in with { $provider }
signin-provider = single sign-on
signin-or = or
signin-down = { $provider } can't be reached right now. Try again later.
signin-down-use-approval = { $provider } can't be reached right now. If you are logged in on another device, you can log in with that instead.
signin-needs-storage = Allow this site to store data in your browser, then try again.
signin-no-result = The connection was lost during the login. Try again.
signin-failed = The login didn't work
signin-details = Details
signin-back = Back
signin-welcome = Welcome, { $name }
signin-first-login = This is your first login with { $provider }. If you already use this chat, link that account now to keep your rooms and messages. Accounts can't be merged later.
signin-create = Create a new account
signin-link-to = Link to { $provider }
signin-link-effect = From now on, you log in as { $name } with { $provider }. Your other devices are logged out, and only the chat's owner keeps a password.
signin-link = Link and log in
signin-link-this = Link this browser's account
signin-link-elsewhere = No password? Open My account in the browser where you already use the chat, and link it there.
signin-linked = You log in with { $provider }.
signin-home-screen = Open chatty from your Home Screen, and log in with { $provider }.
signin-renew-by = Your login expires soon ({ $time }). Log in again to stay connected.
signin-renew-now = Log in again to stay connected.
signin-expired = Your login has expired
signin-expired-introduction = Log in again to continue. Your drafts and unsent messages are kept.
signin-log-out-warning = This deletes your drafts and unsent messages.


approving-log-in = Log in with another device
approving-instructions = On a device where you are logged in, open { $menu }, choose { $button } and enter this code.
approving-waiting = Waiting for your approval. The code works for ten minutes.
approving-new-code = Get a new code
approving-title = Approve a device
approving-introduction = On the new device, choose { $button }. Then enter the code that it shows.
approving-code = Code
approving-scan = Or scan this with a phone, which then shows what to enter. Scanning alone approves nothing.
approving-qr-code = QR code of this chat's address
approving-continue = Continue
approving-question = Let { $device } log in to your account?
approving-warning = Only approve a device that is in front of you. If someone sent you this code, they could read your messages and post as you.
approving-approve = Approve
approving-done = Approved. { $device } will log in shortly.


factor-title = Two-factor authentication
factor-code-introduction = Enter the 6-digit code from your authenticator app, or one of your recovery codes.
factor-code = Authentication code or recovery code
factor-old-code = Code from your previous setup, or an old recovery code
factor-new-code = 6-digit code from the app
factor-lost = Lost both? Ask the owner of this chat for a reset link.
factor-required = This chat requires a code from an authenticator app in addition to your password.
factor-needs-password = This is only for accounts that log in with a password.
factor-is-off = Off. Turn it on, and logging in takes a code from an authenticator app as well as your password.
factor-is-on = On. Recovery codes left: { $count }. For new codes or a new phone, set it up again.
factor-done-elsewhere = I have already set it up elsewhere
factor-set-up = Set up
factor-replace = Set up again
factor-turn-on = Turn on
factor-turn-off = Turn off
factor-logs-out = This logs out your other devices and revokes your app passwords.
factor-save-codes = Step 1 of 2: Save these recovery codes somewhere safe. If you lose your phone, each replaces the app's code once. They are not shown again.
security-copy = Copy
factor-download = Download
factor-codes-saved = I have saved them
factor-scan = Step 2 of 2: Scan the QR code with your authenticator app, or type the key into it.
factor-qr-code = QR code of the key
factor-open-app = Open in an app on this device


apps-title = App passwords
apps-introduction = An app password logs in a program that can only send a password, such as an IRC client. Create one for each program.
apps-name = Name of the program
apps-create = Create app password
apps-create-another = Create another
apps-created = Log in as { $nick } with this password. Copy it now: it is not shown again.
apps-revoke-question = Revoke the app password \u201C{ $name }\u201D?
apps-after-revoking = The program that uses it is logged out.


sso-unavailable = The login service can't be reached right now. Try again later, or log in with another device.
sso-misconfigured = Single sign-on is not set up correctly. Tell the owner of this chat.
sso-foreign-address = Single sign-on doesn't work at this web address. Open the chat at its usual one.
sso-invalid-state = This login took too long, or didn't start in this tab. Try again.
sso-code-rejected = This login has expired or was already used. Try again.
sso-invalid-token = The login service's response could not be verified. Tell the owner of this chat.
sso-refused = The login was cancelled, or the login service refused it.
sso-interaction-required = The login service needs you to log in again.
sso-not-admitted = Your account has no access to this chat. Ask its owner for access.
sso-too-many-groups = You are in too many groups for your access to be checked. Tell the owner of this chat.
sso-busy = Too many people are logging in right now. Try again in a moment.


mail-open = Open { $chat }
mail-unexpected = If you didn\u2019t expect this email, you can ignore it.
mail-confirm-subject = Confirm your email address for { $chat }
mail-confirm-body = The account { $name } wants to use this address for missed messages and password resets. The link works for a day.
mail-confirm-button = Confirm address
mail-changed-subject = Your email address for { $chat } has changed
mail-changed-body = The account { $name } no longer uses this address.
mail-changed-footer = If that wasn\u2019t you, change your password and your address, or ask the chat\u2019s owner for help.
mail-reset-subject = Reset your password for { $chat }
mail-reset-body = Someone asked to reset the password of your account { $name }. The link works once, for a day.
mail-reset-button = Choose a new password
mail-invitation-subject = { $inviter } invites you to { $chat }
mail-invitation-body = { $chat } is a chat that works in your browser. You don\u2019t need to install anything.
mail-invitation-button = Open the invitation
mail-missed-subject = Unread messages in { $chat }
mail-missed-mention = { $author } in { $room }
mail-missed-direct = Direct message from { $author }
mail-missed-more = And { $count } more.
mail-unsubscribe = Stop emails about missed messages


mail-not-set-up = this chat doesn\u2019t send email
mail-address-invalid = \u201C{ $address }\u201D is not an email address
mail-link-ended = This link is incomplete, or no longer works.
mail-not-your-invitation = you can only email your own invitations
mail-throttled = Too many emails were requested. Try again later.
mail-reset-ended = This password reset link was already used, or no longer works. Ask for a new one.
reset-needs-code = Your password was changed. Log in with it and a code from your authenticator app.
audit-email-changed = { $actor } changed their email address
health-email-failing = { $server } can\u2019t send email.
health-email-rejected = The mail server refused an email from { $server }.


timeline-edited = (edited)
timeline-pinned = Pinned
timeline-saved = Saved for later
timeline-dismiss = Dismiss
timeline-dismiss-hint = Only visible to you. Dismiss
timeline-in-reply-to = In reply to { $name }: { $text }
timeline-edit-pending = edit pending
timeline-deletion-pending = deletion pending
timeline-reaction-pending = reaction pending
timeline-sending = sending
timeline-stored = sent, still saving
timeline-rejected = not sent: { $reason }
timeline-unconfirmed = possibly not sent: { $reason }
timeline-retry = retry
timeline-discard-title = Discard this message?
timeline-discard = Discard
timeline-discard-link = discard\u2026
timeline-discard-effect = Its text is removed from this device, so you can't send it again.
timeline-new = new
timeline-album =
    { $count ->
        [one] Album of { $count } photo
       *[other] Album of { $count } photos
    }
timeline-joined = { $name } joined
timeline-two-joined = { $name } and { $other } joined
timeline-many-joined =
    { $count ->
        [one] { $name } and { $count } other joined
       *[other] { $name } and { $count } others joined
    }
timeline-left = { $name } left
timeline-two-left = { $name } and { $other } left
timeline-many-left =
    { $count ->
        [one] { $name } and { $count } other left
       *[other] { $name } and { $count } others left
    }
timeline-loading = Loading older messages\u2026
timeline-older = Show older messages
timeline-newer = Show newer messages
timeline-first-unread = Jump to first unread
timeline-newest = Jump to newest
timeline-below = { $count } more below
timeline-mark-read = Mark as read


message-actions = Message actions
message-add-reaction = Add reaction
message-reply = Reply
message-link-destination = message in this chat
message-quote = Quote and reply
message-reply-in-thread = Reply in thread
message-edit = Edit
message-more = More actions
message-react-with = React with { $emoji }
message-reactions = Reactions
message-delete-title = Delete this message?
message-delete = Delete
message-delete-effect = It is removed for everyone. You can't undo this.
message-unsave = Remove from saved
message-save = Save for later
message-mark-unread = Mark as unread
message-view-reactions = View reactions
message-copy-text = Copy text
message-copy-link = Copy link
message-unpin = Unpin
message-pin = Pin
message-delete-item = Delete\u2026
message-other-reactors =
    { $count ->
        [one] { $count } other
       *[other] { $count } others
    }
message-reacted = { $names } reacted with { $emoji }
message-marked-unread = Marked as unread
message-text-copied = Text copied
message-cannot-copy = Your browser doesn't allow this page to copy text.
message-link-copied = Link copied


urgent-tag = Urgent
urgent-by-you = you
urgent-for-you = you
urgent-acknowledge = Acknowledge
urgent-partly-acknowledged = Acknowledged by { $done } \xB7 waiting for { $waiting }
urgent-acknowledged = Acknowledged by { $done }
urgent-waiting = Waiting for { $waiting }
urgent-undelivered = Not yet delivered to { $sites }
urgent-show = Show
urgent-hide = Hide until the next reminder
urgent-room-hint = @mention who must acknowledge it
urgent-direct-hint = Repeats until it is acknowledged
urgent-cancel = Cancel urgent
urgent-mark = Mark as urgent


thread-open = Open thread
thread-loading = Loading\u2026
thread-root-deleted = The first message was deleted.
thread-root-unavailable = The first message isn't available.
thread-unfollow = Unfollow
thread-follow = Follow
thread-title = Thread
thread-loading-replies = Loading replies\u2026
thread-empty = No replies yet
thread-older = Show older replies
thread-newest = Jump to newest reply
thread-also-room = Also send to the room
thread-also-conversation = Also send to the conversation
thread-replies =
    { $count ->
        [one] { $count } reply
       *[other] { $count } replies
    }
thread-new-replies = { $shown } new
thread-last-at = Last at { $when }
thread-last-on = Last on { $when }


composer-editing = Editing message
composer-paused = { $name } has paused notifications.
composer-escape-hint = Esc to cancel
composer-cancel-edit = Cancel editing
composer-replying-to = Replying to { $name }
composer-replying = Replying to a message
composer-cancel-reply = Cancel reply
composer-one-typing = { $first } is typing\u2026
composer-two-typing = { $first } and { $second } are typing\u2026
composer-many-typing = Several people are typing\u2026
composer-menu = Attach or format
composer-attach = Attach a file
composer-camera = Take a photo
composer-edit-label = Edit message
composer-thread-label = Reply in thread
composer-label = Message to { $name }
composer-placeholder = Message { $name }
composer-save = Save
composer-send = Send
composer-emoji-item = Emoji
composer-suggestions = Suggestions
composer-emoji = Insert emoji


format-bold = Bold
format-italic = Italic
format-strikethrough = Strikethrough
format-link = Link
format-list = Bulleted list
format-numbered-list = Numbered list
format-quote = Quote
format-code = Code
format-code-block = Code block
format-table = Table
format-title = Formatting
format-link-text = link text
format-column = Column { $number }
format-hide = Hide formatting
format-show = Show formatting


emoji-offline = That didn't work. Check your connection and try again.
emoji-needs-image = Choose an image first.
emoji-bad-name = A name needs a letter from a to z. It can also have digits, - and _, up to { $max } characters in all.
emoji-standard-name = :{ $name }: is the name of { $emoji }. Choose another name.
emoji-custom = Custom emoji
emoji-custom-hint = Everyone in this chat can use them. Square images work best.
emoji-choose-image = Choose an image
emoji-name = Emoji name
emoji-add = Add emoji
emoji-remove-title = Remove :{ $name }:?
emoji-remove = Remove
emoji-remove-effect = Messages and reactions that use it will show its name instead.
emoji-tone-default = \u270B Default
emoji-tone-light = \u270B\u{1F3FB} Light
emoji-tone-medium-light = \u270B\u{1F3FC} Medium-light
emoji-tone-medium = \u270B\u{1F3FD} Medium
emoji-tone-medium-dark = \u270B\u{1F3FE} Medium-dark
emoji-tone-dark = \u270B\u{1F3FF} Dark
emoji-group-smileys = Smileys & emotion
emoji-group-people = People & body
emoji-group-animals = Animals & nature
emoji-group-food = Food & drink
emoji-group-travel = Travel & places
emoji-group-activities = Activities
emoji-group-objects = Objects
emoji-group-symbols = Symbols
emoji-group-flags = Flags
emoji-choose = Choose an emoji
emoji-search = Search emoji
emoji-list = Emoji
emoji-loading = Loading emoji\u2026
emoji-none = No emoji found.
emoji-failed = The emoji couldn't be loaded.
emoji-retry = Try again
emoji-skin-tone = Skin tone
emoji-recent = Recently used
emoji-results = Results
emoji-group-custom = From this chat


files-play-named = Play { $name }
files-view-named = View { $name }
files-pause-gif = Pause GIF
files-play-gif = Play GIF
files-gif = GIF
files-large-gif = GIF, { $size }
files-play = Play
files-view = View
files-forbidden = you no longer have access
files-deleted = the file was deleted
files-invalid = the file was changed or damaged on the way
files-incomplete = the file isn't available right now
files-no-space = this chat is out of storage space
files-proxy-limit = the network refused it; tell the owner of this chat that its proxy must accept requests of 512 KiB
files-drop = Drop files to send them
files-sentence = { $text }.
files-cancel-download = Cancel download
files-downloading = Downloading, { $done } of { $size }
files-download-failed = Download failed: { $reason }
files-cancel-upload = Cancel upload
files-upload-failed = Upload failed: { $reason }
files-finishing = Finishing upload
files-upload-progress = Uploading, { $done } of { $size }
files-uploading = Uploading\u2026
files-attach-again = Not finished. Attach it again.
files-unfinished = Upload not finished
files-stored = Sent, still saving
files-progress = Progress
files-retry = Retry
files-download-named = Download { $name }
files-download = Download
files-unplayable = This can't be played here. You can download it.
files-try-again = Try again
files-image-too-large = this image has more than { $max } megapixels; scale it down, or choose \u201CSend the original\u201D to send it without a preview
files-image-damaged = this image is damaged or in an unknown format; choose \u201CSend the original\u201D to send it anyway
files-cannot-strip = this browser can't remove the photo's location; choose \u201CSend the original\u201D to send it anyway
files-remove-failed = Remove the files that can't be sent.
files-caption-command = A caption can't start with a single slash. Type two slashes to send one.
files-send = Send files
files-send-to-thread = Send to the thread
files-reply-to = Reply to { $name }
files-send-to = Send to { $name }
files-too-many = Only the first { $max } files will be sent.
files-photo-privacy = Photos lose their location and camera details. An original may reveal where it was taken.
files-video-privacy = Videos are sent unchanged, and may reveal where they were taken.
files-caption = Caption
files-add-caption = Add a caption
files-sending = Sending\u2026
files-preparing = Preparing\u2026
files-original = Send the original
files-remove = Remove { $name }
files-unreadable = the file can't be read; it may be a folder, or have been changed or moved
files-lost = this browser no longer has the file; attach it again to continue
files-previous = Previous
files-next = Next
files-image-failed = This image can't be shown. It may be damaged or too large, or you may be offline. You can try to download it.


voice-record = Record a voice message
voice-message = Voice message
voice-limit = The recording stopped at the time limit.
voice-discard = Discard recording
voice-waiting = Waiting for the microphone\u2026
voice-stop = Stop
voice-denied = The microphone is blocked. Allow it for this site in your browser's settings, and try again.
voice-no-microphone = No microphone was found. Connect one and try again.
voice-needs-https = Recording needs a secure connection (https). Ask the owner of this chat to set one up.
voice-unsupported = This browser can't record sound. You can attach a recording as a file.
voice-failed = The microphone couldn't be started. Close other apps that use it, and try again.
voice-empty = Nothing was recorded. Try again.
voice-pause = Pause voice message
voice-play = Play voice message
voice-position = Playback position

external-tag = External
external-member = External member
external-profile = Sees only the rooms that they were added to.
external-own = As an external member, you see the rooms that you were added to.
external-own-end = Your access ends on { $day }.
external-no-rooms = You aren't in any room. As an external member, you have to be added to one.
external-leave-effect = As an external member, you can only return if someone adds you again.
external-invite = Invite as external members
external-meaning = External members see only the rooms that they are added to, and the people in those.
external-link-needs-closed-chat = To invite them, \u201CAnyone can join\u201D must be off.
external-link-effect = Newcomers become external members.
external-make = Make external member
external-make-question = Make { $nick } an external member?
external-make-effect = They stay in their rooms and lose their roles. They see only those rooms and the people in them, so remove them from any that they shouldn't read.
external-make-full = Make full member
external-make-full-question = Make { $nick } a full member?
external-make-full-effect = They can read and join all public rooms, create rooms and message everyone. Any end date is removed.
external-end-date = Last day of access
external-remove-end-date = Remove the end date
external-ends = last day: { $day }
external-imported-tag = will be external
external-imported = People who had limited access in the other chat become external members when they join with their personal invitation.
external-imported-open = Some people had limited access in the other chat. Turn off \u201CAnyone can join\u201D in Settings before you invite them, or they become full members and see all public rooms.

email-title = Email
email-purpose = With an email address, you hear about messages that you missed. Only you and administrators see it.
email-confirmed = Your address is { $address }.
email-pending = To confirm { $address }, open the link that was sent to it.
email-from-provider = Your address comes from single sign-on.
email-needs-password = To add an address, your account needs a password.
email-missed = Email me mentions and direct messages that I missed
email-include-text = Include their text
email-add = Add an address
email-change = Change the address
email-remove = Remove the address
email-address = Email address
email-send-confirmation = Send confirmation link
email-invite = Send by email
email-invite-addresses = Email addresses, separated by commas
email-invited =
    { $count ->
        [one] { $count } invitation is on its way.
       *[other] { $count } invitations are on their way.
    }
email-identities =
    { $count ->
        [one] Email the invitation
       *[other] Email { $count } invitations
    }
email-identities-question =
    { $count ->
        [one] Invite { $count } person by email?
       *[other] Invite { $count } people by email?
    }
email-identities-effect = Each gets a personal link at their imported address. Whoever uses it gets that person's rooms and messages.
email-unreachable = The chat can't be reached. Try again later.
email-forgot = Forgot my password
email-forgot-introduction = If your account has an email address, you can get a link there to set a new password.
email-forgot-name = Nickname or email address
email-forgot-send = Send link
email-forgot-sent = If that account has a confirmed address, a link is on its way. If none arrives, ask the owner of this chat for one.
email-confirm-title = Confirm your email address
email-confirm = Confirm address
email-confirm-done = Your address is confirmed.
email-unsubscribe-title = Stop emails about missed messages
email-unsubscribe = Unsubscribe
email-unsubscribe-done = You won't get these emails any more. You can turn them on again in My account.
email-open-chat = Open the chat
external-use-add-people = For someone who is already an external member, use \u201CAdd people\u201D instead. On a new device, this link would make them a full member.


people-tag-bot = bot
people-you = (you)
people-tag-imported = imported
people-deleted-user = Deleted user


people-title = People
people-search = Search people
people-search-placeholder = Name, nickname or title
people-searching = Searching\u2026
people-none-found = Nobody found.
people-show-more = Show more
people-blocked-list = Blocked ({ $count })
people-picker-remove = Remove { $name }
people-picker-full = You can choose up to { $max } people at once.
people-new-message = New message
people-new-message-to = To
people-new-message-start = Start conversation
people-notes-to-self = Write a note to yourself
people-new-message-separate = This starts a new conversation. The earlier messages stay in the old one.
people-search-incomplete = The directory isn't available right now, so some people may be missing.
people-search-too-many = There are more people. Search by name to find them.


people-members = Members
people-members-more = and { $count } more
people-member-you = you
people-member-moderator = moderator


people-profile = Profile
people-profile-unavailable = This profile isn't available.
people-profile-deleted = This account was deleted.
people-online = Online
people-offline = Offline
people-away = Away
people-away-for = Away for { $duration }
people-offline-for = Offline for { $duration }
people-local-time = { $time } local time
people-role-moderator = Moderates this room
people-role-founder = In charge of this room
people-message = Message
people-add-to-room = Add to a room
people-block = Block { $name }
people-unblock = Unblock { $name }
people-blocked-effect = Their messages are hidden, and they can't add you to rooms.


people-moderate = Moderate in { $room }
people-make-moderator = Make moderator
people-remove-moderator = Remove moderator role
people-make-read-only = Make read-only
people-allow-posting = Allow posting again
people-kick = Remove from room
people-kick-question = Remove { $name } from this room?
people-kick-effect = They can rejoin a public room. To return to a private room, they need a new invitation.
people-ban-day = Ban for a day
people-ban-day-question = Ban { $name } for a day?
people-ban-day-effect = They are removed from this room and can't rejoin for 24 hours.
people-ban = Ban permanently
people-ban-question = Ban { $name } permanently?
people-ban-effect = They are removed from this room and can't rejoin unless a moderator lifts the ban.


people-edit-profile = Edit profile
people-full-name = Full name
people-handle = Nickname
people-handle-hint = People mention you by your nickname, and you log in with it. It has no spaces.
people-job-title = Title
people-time-zone = Time zone
people-choose-photo = Choose a photo
people-remove-photo = Remove photo
people-crop = Drag the photo, or use the arrow keys
people-crop-zoom = Zoom
people-save = Save
people-image-too-large = This file is too large. Choose a picture of up to { $max }.
people-image-malformed = This file is damaged or isn't a picture. Choose a JPEG, PNG, GIF or WebP file.
people-image-cannot-scale = This browser can't resize the picture. Check its privacy settings, or try another browser.
people-change-offline = You're offline. Try again when you're connected.
people-change-unsupported = This isn't available until the chat has been updated.
people-handle-taken = Someone else has the nickname { $nick }. Choose another one.


people-set-status = Set a status
people-status = Status
people-status-emoji = Choose an emoji
people-status-meeting = In a meeting
people-status-remote = Working remotely
people-status-holiday = On holiday
people-status-clear-after = Clear after
people-status-never = Don't clear
people-status-hours =
    { $count ->
        [one] { $count } hour
       *[other] { $count } hours
    }
people-status-today = Today
people-status-week = 1 week
people-status-custom = Choose a time\u2026
people-status-date = Date and time
people-status-past = Choose a date and time in the future.
people-status-clear = Clear status
people-status-until = Until { $time }


people-menu = Profile and settings
people-menu-active = Set yourself as active
people-menu-away = Set yourself as away
people-menu-account = My account
people-menu-notifications = Do not disturb and more\u2026
people-menu-sound = Play a sound
people-menu-help = Help
people-menu-shortcuts = Keyboard shortcuts
people-menu-theme = Theme
people-menu-theme-system = System
people-menu-theme-light = Light
people-menu-theme-dark = Dark


people-switcher = Jump to a conversation
people-switcher-field = Room or person
people-switcher-placeholder = Find a room or person
people-switcher-results = Conversations
people-switcher-join = Join
people-switcher-create = Create a room named { $name }\u2026
people-switcher-message = Message { $name }


claim-title = Get your rooms and history
claim-for = This invitation is for { $name }.
claim-effect = The account { $account } will take their place in { $rooms }, including direct messages. Only the chat's owner can undo this.
claim-confirm = Use this account
claim-later = You can open the link again later, also with another account.
claim-admitted = This link has already created an account. Open it on that device, log in, or ask for a new link.
claim-needs-majority = this invitation can't be accepted right now; try again later
claim-pending = this has not been confirmed yet
invitees-too-many = invite at most { $max } people at once
view-identity-offered = You opened a personal invitation.
view-identity-claimed = You now have the rooms and messages of { $name }.
view-no-identity-offer = There is nothing to confirm. Open your invitation first.
imported-deactivated = deactivated
imported-invited = invited
imported-invite-hint = To get a personal invitation link for everyone, run { $command }.
imported-revoke = Revoke invitation
imported-revoke-question = Revoke the invitation for { $name }?
imported-revoke-effect = Their link stops working. You can create a new one.
audit-personal-invitation-created = { $actor } created a personal invitation for the imported identity { $target }
audit-identity-claimed = { $actor } claimed the imported identity { $target } with a personal invitation


image-too-large = the image is larger than { $limit } KiB; scale it down first
image-wrong-format = use a PNG, JPEG, GIF or WebP image
image-damaged = the image is damaged or incomplete; save it again
image-too-many-pixels = the image is wider or taller than { $limit } pixels; scale it down first
custom-emoji-unknown = no emoji is named :{ $name }:
custom-emoji-name-invalid = an emoji's name has up to { $limit } lowercase letters, digits, - and _, with at least one letter
custom-emoji-name-taken = :{ $name }: already exists; choose another name
custom-emoji-limit = the limit of { $limit } custom emoji is reached; remove some first
custom-emoji-not-yours = only administrators and the person who added an emoji can remove it
profiles-too-many = request at most { $limit } profiles at once
profile-name-too-long = a name can have up to { $limit } characters
profile-name-no-letter = a name needs at least one letter or digit
profile-name-reserved = a name can't contain @, ~ or a tag such as (bot)
profile-title-too-long = a title can have up to { $limit } characters
profile-time-zone-invalid = use a time zone such as Europe/Berlin
profile-status-too-long = a status can have up to { $limit } characters
profile-status-emoji-invalid = a status takes one standard emoji, such as \u{1F334}

report-action = Report\u2026
report-title = Report this message
report-reason = What is wrong with it?
report-only-administrators = Send it only to the administrators
report-to-moderators = This room's moderators will see the message, your name and your reason.
report-to-administrators = The administrators will see this one message, even if it is private, with your name and your reason.
report-to-both = This room's moderators and the administrators will see the message, your name and your reason.
report-to-nobody = Nobody else could receive this report: there is no moderator or administrator for it, apart from you or the message's author.
report-privacy = Its author won't see the report, whatever their role.
report-send = Send report
report-sent = Your report was sent.
report-done = Done
report-heading = Reported message from { $author }
report-private-place = A private conversation
report-deleted = deleted
report-by = Reported by { $reporter }
report-open = Show message
report-kick = Remove from room
report-kick-question = Remove { $nick } from the room?
report-kick-effect = They can join again, unless the room is private.
report-close = Close report
report-close-question = Close this report?
report-close-effect = The report and its copy of the message are erased for everyone who received it.
report-pass-on-hint = You can send it to the administrators instead.
report-pass-on = Send to the administrators
report-returned = Nobody receives your report any more.


rooms-add-count = Choose between 1 and { $max } people.
rooms-add-full = The room is full. Ask a moderator to add { $nick }.
rooms-add-key = The room has a key. Ask a moderator to add { $nick }.
rooms-add-must-join = { $nick } has to join by themselves. Invite them instead.
rooms-add-refused = { $nick } can't be added to this room.
rooms-add-syncing = Recent changes are still arriving. Try again in a moment.
rooms-added = Added { $nick } to the room.
rooms-added-you = { $nick } added you to { $room }.


rooms-archive-done = The room is archived. It can be read, but nobody can post.
rooms-unarchive-done = The room is no longer archived.
rooms-archived = This room is archived. A moderator can unarchive it.


rooms-default-limit = You can have up to { $max } default rooms. Remove one first.
rooms-default-not-public = A default room must be public and listed, without a key, and not archived.
rooms-favourite-failed = Your favourites could not be changed: { $failure }
rooms-favourites-limit = You can have up to { $max } favourites. Remove one first.
rooms-panel-offline = You are offline, so this list may be incomplete.



ban-permanent = permanently
ban-last-minute = for 1 more minute
ban-minutes-left = for { $count } more minutes
ban-hours-left = for { $count } more hours
ban-days-left = for { $count } more days
no-such-room-name = there is no room \u201C{ $name }\u201D
no-such-room = there is no such room
room-not-synced = { $name } is not available yet; try again in a moment
room-unreachable = { $name } is not available right now; try again later
room-not-allowed = you can't open { $name }; ask a moderator to add you, or choose another name
room-is-private = { $name } is private; ask a moderator to add you
join-first = join { $name } first
banned-from-room = { $by } banned you from { $name } { $duration }{ $reason }
removed-from-room = { $by } removed you from { $name }{ $reason }; rejoin it first
removed-from-private-room = { $by } removed you from { $name }{ $reason }; only a moderator can add you again
address-banned = someone at your IP address was banned from { $name }; new accounts from that address must wait a day, unless a moderator adds them
founder-only = only the founder of { $name } can do that
moderators-only = only moderators of { $name } can do that
members-only = only members of { $name } can do that
you-are-read-only = you can only read in { $name }; a moderator can change that
cannot-post = you can't post in { $name }
only-members-post = only members can post in { $name }; join it first
only-registered-post = only people with a password can post in { $name }
only-moderators-post = only moderators can post in { $name }
mask-banned = you match a ban in { $name }; a moderator can change that
mask-silenced = you match a ban in { $name }, so you can only read; a moderator can change that
room-needs-key = { $name } needs a key. Enter it under "Browse or create".
wrong-room-key = that is not the key of { $name }; ask a member for it
room-is-full = { $name } is full; try again later, or ask a moderator to add you
stepped-down = you stopped moderating { $name }; make yourself a moderator again first
unnamed-room = the room


password-not-in-backup = the chat was restored from a backup that lacks this password; log in with the earlier one, or ask the owner for a reset link
password-now-required = this account has a password now; log in with it
password-was-changed = this account's password was changed; log in with the new one
device-logged-out = this device was logged out; log in with the password
device-name-exhausted = too many devices with that name were logged out; choose another device name
token-revoked = this API token was revoked; create a new one
token-ended = this API token ended when the account's password was changed, or the device that created it was logged out; create a new one
token-name-invalid = a token's name can't be empty or contain control characters
token-already-revoked = that token was already revoked
limit-tokens = you have reached the limit of { $max } API tokens; revoke one
no-such-token = your account has no such API token; check the list of tokens
certificate-revoked = that certificate was revoked; create a new one
certificate-needs-login = log in with your password to add another certificate
name-in-use = That name is taken. If it is yours, log in.
account-erased = this account and its messages were deleted
account-deleted = this account was deleted
no-such-account = there is no such account
delete-owner = the owner's account can't be deleted; transfer ownership first
limit-deleted-accounts = this chat has reached the limit of { $max } deleted accounts
delete-former-owner = a former owner's account can't be deleted while part of the chat is unreachable; try again later
device-in-use = you are using that device; log it out from another one
no-such-device = your account has no such device; check the device list
quiet-hours-invalid = quiet hours need two different times from 00:00 to 23:59
time-zone-invalid = a time zone needs a name like Europe/Paris
time-zone-offsets = a time zone can have up to { $max } offsets, oldest first
time-zone-too-far = a time zone can be at most { $max } hours from UTC
no-password-yet = you have no password yet; set one first
limit-device-names = you have too many device names; use an earlier one
limit-read-markers = you have read markers in too many conversations
push-turned-off = push notifications are turned off in this chat
push-service-refused = this chat does not allow your browser's push service; ask an administrator to allow it
push-not-subscribed = this browser is not subscribed; turn notifications off and on
push-test-running = another test is in progress; try again
limit-notify-all = all messages of { $max } rooms notify you, which is the limit
device-name-invalid = the device name can't be empty or contain control characters
password-reset-by-user = Your password was reset on { $at } with a link from { $by }.
password-reset-by-operator = Your password was reset on { $at } with a link from an administrator.
wrong-codes-warning = On { $at }, someone gave your password with a wrong code. If that wasn't you, change your password.
reset-no-such-account = There is no such account.
reset-user-suspended = { $nick } is suspended. End the suspension first.
limit-resets = { $nick } has reached the limit of { $max } password resets.
reset-account-deleted = This password reset link is for an account that was deleted.
reset-link-outdated = This password reset link was already used, or the password has changed since it was made.
reset-link-revoked = This password reset link was revoked.
reset-link-expired = This password reset link has expired.
reset-link-former-owner = This password reset link was made before the chat changed owner.
reset-link-logged-out = This password reset link was made on a device that has been logged out.
reset-link-ended = { $problem } Ask the owner for a new one.
reset-link-replaced = A newer reset link has replaced this one.
reset-own-password = You can't create a reset link for yourself. Ask whoever runs this chat for one.
reset-needs-majority = passwords can't be reset right now; try again later
reset-link-unknown = This password reset link is unknown, or a newer link has replaced it.
reset-link-incomplete = This password reset link is incomplete. Copy all of it.
reset-link-used = This password reset link was already used.
reset-pending = the new password is still being saved
password-reset-log-in = { $notice } Log in with the new password. If you did not ask for this, someone else may have your account.
no-such-reset-link = That user has no reset link. Check the list.
highlight-invalid = a highlight word can't be empty or contain control characters
limit-settings = you have reached the limit of { $max } active settings; remove one first
author-renamed = no user is named \u201C{ $name }\u201D; its last author is now { $nick }
author-ambiguous = several authors have that name; use an account ID instead: { $ids }
password-throttled-for = too many wrong passwords; try again in { $seconds } s
wrong-password = wrong password
password-checks-busy = too many passwords are being checked right now
password-check-pending = your last password is still being checked
password-throttled = too many wrong passwords; wait a moment
logins-busy = too many users are logging in right now
password-checks-unavailable = passwords can't be checked right now
limit-devices = your account has reached the limit of { $max } devices; log one out
call-full = a call can have up to { $max } people
limit-calls = { $max } people are in calls on this server; try again later
calls-disabled = calls are turned off in this chat
wrong-name-or-password = wrong name or password
nick-taken = \u201C{ $name }\u201D is taken; choose another name
nick-awaited = someone else is waiting for your name \u201C{ $own }\u201D and would get it if you changed it to \u201C{ $name }\u201D; set a password first
invitation-required = you need an invitation to join: log in, or ask the chat's owner for an invitation
server-full = too many people are connected
limit-session-rooms = a session can have at most { $max } rooms open
limit-accounts = this chat has reached its account limit; log in with an existing account
newcomers-busy = too many people are joining at once
foreign-token = the account saved in this browser belongs to another chat
server-catching-up = the chat is still starting up
server-stopping = the chat is restarting
password-too-short = a password must have at least { $min } characters
password-too-long = a password can have at most { $max } bytes


invitation-expired = this invitation has expired; ask for a new one
invitation-used-up = this invitation has been used up; ask for a new one
invitation-needs-account = this invitation is for existing accounts only; ask the chat's owner for one that allows new users
invitation-unknown = there is no record of that invitation; copy the whole link, or ask for a new one
invitation-unreachable = that invitation can't be checked right now; try again later
invitation-people-range = an invitation is for 1 to { $max } people
invitation-expiry-past = this invitation has already expired; check your computer's clock, or choose a later expiry
invitation-expiry-far = an invitation can be valid for at most a year
inviters-only = only the owner and inviters can invite people to the chat; moderators can invite people to their rooms
limit-active-invitations = you have reached the limit of { $max } active invitations; wait for one to expire, or use one for several people
limit-invitations = you have reached the limit of { $max } invitations; ask someone else to create this one
limit-room-invitations = the limit of { $max } room invitations has been reached; people can still join by room name
invitation-banned = you are banned from the room this link is for; ask a moderator to lift the ban
invitation-address-banned = someone at your IP address was banned from this link's room; new accounts from that address must wait a day, unless a moderator adds them
invitation-by = by { $creator }
invitation-to-room = by { $creator } to { $room }
invitation-to-private-room = by { $creator } to a private room
invitation-summary = { $origin }, { $used } of { $people } used
invitation-summary-accounts = { $origin }, { $used } of { $people } used, needs an account
invitation-revoked-done = Invitation revoked. People who have already joined stay.
invitations-revoked-done = All invitations in your list are revoked. People who have already joined stay.
revoke-owner-link = This is an owner's link. To cancel it, open a newer one.
revoke-not-an-invitation = That is not an invitation. Use an ID from the list, or paste the whole link.
no-such-invitation = There is no invitation { $id } that you can revoke. Check the list.
revoke-not-allowed = Only the invitation's creator, a moderator of its room or the owner can revoke it.
invitation-revoked = this invitation was revoked; ask for a new one
invitation-invalid = this invitation is no longer valid; ask for a new one


user-is-suspended = { $nick } is suspended; lift the suspension first
refused-by-provider = refused by the sign-on provider
suspend-yourself = you can't suspend yourself
user-inactive = the account of { $nick } is not active
appoint-moderator-only = in a room without moderators you can only appoint a moderator
room-has-moderator = { $name } still has a moderator, who can appoint others; if they lost their account, suspend it first
appoint-non-member = { $nick } is not a member of { $name }; only members can become moderators
chat-name-too-long = The chat's name can have at most { $max } characters.
chat-name-invisible = The chat's name can't contain control or invisible characters.
setting-operator-only = only whoever runs this chat can change { $key }
setting-invalid = { $label }: \u201C{ $value }\u201D is not valid; use { $expected }
release-registered-name = { $nick } has a password, so the name can't be released
release-online-name = { $nick } is online, so the name can't be released
presence-unknown = it is not known who is online right now; try again later
no-such-identity = there is no such imported identity
limit-identities = { $nick } has reached the limit of { $max } imported identities
owner-only = only the owner of this chat can do that
no-owner-yet = this chat has no owner yet; ask whoever set it up for the owner's link
limit-owners = this chat has reached the limit of { $max } owners
link-foreign = this link is incomplete or belongs to another chat; copy all of it
owner-link-needs-majority = this link can't be checked right now; try again later
owner-link-expired = this link expired after a day; ask whoever set up the chat for a new one
owner-link-beaten = someone else opened a link first and owns this chat; ask for an invitation
owner-link-beaten-by = { $owner } opened a link first and owns this chat; ask { $owner } for an invitation
change-pending = the change is still being saved
account-suspended-for = your account is suspended for { $duration }{ $reason }
account-suspended = your account is suspended{ $reason }
duration-hour = an hour
duration-hours = { $count } hours
duration-days = { $count } days
suspend-owner = the owner can't be suspended; transfer ownership first
limit-suspensions = the limit of { $max } suspended accounts has been reached
expected-switch = yes or no
expected-number = a whole number from { $min } to { $max }
expected-size = a size such as 500MB or 20GiB
expected-size-up-to = a size such as 500MB, of at most { $max }


user-is-banned = { $nick } is banned; lift the ban first
user-already-in-room = { $nick } is already in { $name }
limit-invited-users = this room has reached the limit of { $max } invited users
limit-bans = { $name } has reached the limit of { $max } banned users
syncing-changes = recent changes are still arriving; try again
user-not-banned = { $nick } is not banned from { $name }
user-not-in-room = { $nick } is not in { $name }
kick-yourself = you can't kick yourself; leave the room instead
kick-founder = the founder of a room can't be removed from it
quiet-founder = the founder of a room can't be made read-only
unquiet-yourself = only another moderator can let you post again
limit-read-only-users = this room has reached the limit of { $max } read-only users
founder-role-fixed = the founder's role can't be changed
transfer-non-member = { $nick } is not a member of { $name }; they must join it first


not-in-room = you are not in { $name }
group-size = a group needs you and 1 to { $max } other users
name-ambiguous = several people are named { $name }; use one of their nicknames: { $nicks }
conversation-has-no-moderators = nobody can do that in a group conversation; start a new one, or create a private room
conversation-size = a group conversation needs you and 2 to { $max } other people
group-name-unavailable = { $name } can't be created; choose another name
group-user-unavailable = { $nick } can't be added to a new group; ask them first, then invite them
group-needs-name = you already have many groups with these users; give this one a name
room-key-invalid = a key must be one word without commas, and can't be * or start with a colon
member-limit-zero = the member limit must be at least 1
founder-role-own = only the founder can give up their own role
limit-voiced-users = this room has reached the limit of { $max } voiced users
mask-invalid = a mask must be one word of at most { $max } bytes without commas, such as spam*!*@*
limit-mask-list = this list has reached the limit of { $max } masks; remove one first
limit-masks = this room has reached the limit of { $max } different masks
room-exists = a room named { $name } already exists; choose another name
limit-room-names = { $name } has reached the limit of { $max } names; reuse one of its earlier names
delete-needs-all-servers = a room can't be deleted while part of the chat is unreachable; try again later
delete-has-members = { $name } still has members; you can delete it once they have left
retention-too-large = a room keeps at most { $max } messages, or all of them
webhook-name-invalid = a webhook's name follows the rules for nicknames: { $error }
webhook-needs-address = webhooks need a web address, and this chat has none; ask an administrator to set one
no-such-webhook = this room has no webhook with that ID; check its list of webhooks
limit-room-webhooks = this room has reached the limit of { $max } webhooks; revoke one
limit-own-webhooks = you have reached the limit of { $max } active or recent webhooks; ask another moderator to create this one
limit-webhooks = this chat has reached the limit of { $max } webhooks; only its owner can create more
room-name-was-private = { $name } was a private room; to reuse its name, create a new room
room-name-taken = the name { $name } is taken; choose another name
room-ambiguous = { $name } is ambiguous: a private room you have been in has or had that name
room-ambiguous-private = { $reason }; use { $name } for that room
room-ambiguous-other = { $reason }; use { $name } for the other room
user-has-no-account = { $nick } has no account; ask them to register first
limit-rooms = can't create { $name }: this chat has reached the limit of { $max } rooms; its owner can raise the limit
limit-own-rooms = can't create { $name }: you have reached the limit of { $max } rooms; ask someone else to create it
limit-open-rooms = you have { $max } rooms open; close one first
target-room-deleted = the room this was meant for has been deleted
target-room-replaced = the room this was meant for has been deleted; this is a new room with the same name
room-just-deleted = { $name } was just deleted; its name can be reused in { $seconds } s


edit-own-only = you can only edit your own messages
delete-own-only = in a direct conversation, you can only delete your own messages
limit-reaction-emoji = this message has reached the limit of { $max } different emoji; use one of those
limit-own-reactions = you have { $count } reactions on this message; remove one first
limit-reactions = this message has reached the limit of { $max } reactions
message-was-deleted = that message was deleted
no-such-message = that message does not exist, or has expired
syncing-messages = recent messages are still arriving; try again
files-turned-off = attachments are turned off in this chat
file-too-large = the file is { $size }, but the limit is { $limit }; the chat's owner can raise the limit
file-account-full = the file is { $size }, but your account has { $left } of { $limit } left; delete some of your files first
file-storage-full = the file is { $size }, but this chat has { $left } of { $limit } left; its owner can raise the limit
limit-files = this chat has reached the limit of { $max } files; delete some first
limit-own-files = your account has reached the limit of { $max } files; delete some first
file-disk-full = the file is { $size }, but this chat's storage is nearly full; ask an administrator to free some space
limit-pins = { $name } has reached the limit of { $max } pins; unpin a message first
pin-no-such-message = that message is not in { $name }, or has expired; pin one from its history
push-gone = the push service no longer knows this browser; turn notifications off and on
push-busy = the push service is busy; try again later
push-unreachable = the push service can't be reached; tell an administrator
push-rejected = the push service rejected it; tell an administrator
room-busy = this room is receiving too many messages
urgent-unavailable = urgent messages are not available yet: { $error }
urgent-to-yourself = you can't send an urgent message to yourself
urgent-needs-mention = an urgent message must mention someone else in the room, as in @name
limit-urgent-mentions = an urgent message can mention at most { $max } people; send several
urgent-too-long = with the names of its recipients, this urgent message is { $excess } bytes too long; shorten it
message-too-old = the message is older than this room's retention limit
no-such-user = no user is named \u201C{ $nick }\u201D
recipient-deleted = that account was deleted
urgent-throttled = you have sent too many urgent messages; wait { $seconds } s, or send it as an ordinary one
limit-conversations = this chat has reached the limit of { $max } conversations; its owner can raise the limit
limit-own-conversations = you have reached the limit of { $max } new conversations; the chat's owner can raise the limit


user-group-forbidden = only administrators can create a group or choose its editors; an app or an API token must be an editor's
external-needs-shared-room = external members can only exchange messages with the people in their rooms
external-members-exist = this chat has external members, so people can only join by invitation; make them full members or delete their accounts first
external-needs-closed-chat = external members need a chat that strangers can't join; turn off "Anyone can join" first
external-not-possible = you can't make yourself or an app an external member
external-forbidden = external members can't do that; ask an administrator
external-ended = your access has ended; ask an administrator to extend it
user-group-visitor = { $nick } must register before they can be in a group
no-such-user-group = no group is named \u201C{ $name }\u201D
limit-user-group = choose at most { $max } people
limit-user-groups = this chat has reached the limit of { $max } groups; remove one
limit-group-mentions = the groups in one message can have at most { $max } people; send several
time-in-the-past = that time has passed; choose a later one
time-too-far = choose a time within { $days } days
report-own-message = you can't report your own message
report-needs-reason = give a reason for the report
report-recipients-changed = the report can't go to those people; check who will receive it
limit-reports = this chat has too many open reports; tell an administrator
limit-own-reports = you have { $max } open reports; wait until one has been handled
limit-reminders = you have { $max } reminders; mark some as done first
limit-scheduled = you have too many scheduled messages; cancel some first
scheduled-already-sent = that message has been sent; you can delete it
not-sent-refused = you could no longer post there
not-sent-mentions = it mentions too many people
not-sent-late = it could not be sent within an hour
push-reminder = Reminder
push-not-sent = Your scheduled message was not sent
poll-invalid = a poll needs a question and 2 to { $max } different options
poll-not-editable = a poll can't be edited; delete it and make another
not-a-poll = that message is not a poll
poll-closed = this poll is closed
poll-choice-invalid = this poll has no such option, or allows only one
limit-voters = this poll has reached the limit of { $max } voters


server-outdated-for = this chat needs an upgrade before you can do that
server-outdated = this chat needs an upgrade before you can do that
outbox-of-another-account = the unsent messages from last time belong to another account
lost-closed = connection lost: { $cause }
lost-silent = not responding
lost-dead = its process has exited
lost-leaving = shutting down
lost-read-only = not accepting messages
failure-unsure = { $reason } (it may have worked anyway)
failure-timed-out = there was no answer in time
failure-ended = the connection was closed before the answer arrived
login-outbox-pending = your last message is still being saved; try again in a moment
a-direct-conversation = a direct conversation
messages-missed = You missed more messages than are shown here. Scroll up to load them.
reload-failed = some messages in { $conversation } could not be reloaded: { $reason }
resend-refused = one of your messages may not have reached everyone ({ $reason })


name-mixed-directions = \u201C{ $name }\u201D mixes text directions; a right-to-left name must start with a letter, end with a letter or digit, and not mix scripts or kinds of digits
text-empty = the text is empty
text-too-long = the text is { $length } bytes long; the limit is { $max }
request-too-large = that is too long to send; shorten it
room-name-empty = the room name is empty
room-name-too-long = the room name has { $length } characters; the limit is { $max }
room-name-is-user = a room name can't start with @
room-name-bad-start = a room name can't start with '{ $mark }'; try \u201C{ $rest }\u201D
nick-empty = the name is empty
nick-too-long = the name has { $length } characters; the limit is { $max }
nick-has-tilde = a name can't contain ~
nick-bad-start = a name can't start with # @ / or -
name-invisible = that name can't contain spaces, control characters or invisible characters (found { $found })


limit-recent-changes = { $max } of these were added and removed within 30 days; try again later
closed-by-mask = you are no longer allowed to read the room
closed-needs-key = the room now needs a key
closed-now-private = the room is now private
closed-identity-lost = the imported identity that made you a member is no longer yours
closed-not-owner = the room is private, and you no longer own the chat
closed-not-moderator = you left the room and are no longer its moderator
closed-created-twice = the room is private, and someone else created it first
webhook-no-failover = Each of these URLs may be unavailable at times. Ask an administrator for one address that always works.
away-reason-invalid = the reason can't contain line breaks or control characters
search-busy = search is busy; try again
disk-unreadable = that could not be loaded; try again later
request-unsupported = this chat needs an upgrade before you can do that
too-fast = too many requests; slow down
search-needs-word = enter a word to search for; punctuation is ignored
field-too-long = that text is { $length } bytes long; the limit is { $max }
request-too-long = the request is { $length } bytes long; the limit is { $max }
changed-meanwhile = someone else changed that in the meantime; try again if you still want to
server-clock-off = nothing can be saved right now, because the chat's clock is off
server-cloned = nothing can be saved right now; tell an administrator
server-leaving = nothing can be saved right now, because of maintenance
server-disk-unwritable = nothing can be saved right now, because the chat's storage is full or failing
value-from-future = that can't be changed right now; try again later
upgrade-needed = this chat's upgrade is not finished; try again later, or ask an administrator
event-too-long = it is { $length } bytes long in total; the limit is { $max }
erasure-none = Nothing is erased now, but messages will be erased permanently as they pass the limit.
erasure-one-message = 1 message
erasure-messages = { $count } messages
erasure-one-conversation = 1 conversation
erasure-conversations = { $count } conversations
erasure-at-least = This permanently erases at least { $messages } in { $conversations }.
erasure-about = This permanently erases about { $messages } in { $conversations }.


chat-setting-guests = Anyone can join
chat-setting-guests-description = Whether people can join without an invitation.
chat-setting-retention-days = Days to keep messages
chat-setting-retention-days-description = Older messages are erased, unless their room has its own limit. 0 means no limit.
chat-setting-retention-messages = Messages to keep per room
chat-setting-retention-messages-description = The oldest beyond this number are erased, unless their room has its own limit. 0 means no limit.
chat-setting-push-include-text = Text in notifications
chat-setting-push-include-text-description = Whether push notifications show the message, or only its author and room.
chat-setting-offline-days = Days of offline history
chat-setting-offline-days-description = How long browsers keep recent messages for reading without a network. 0 turns this off.
chat-setting-calls = Calls
chat-setting-calls-description = Whether people can call each other and share their screens.
chat-setting-link-previews = Link previews
chat-setting-link-previews-description = Whether servers fetch the pages that messages link to, and show their titles.
chat-setting-limits-file-size = Largest file
chat-setting-limits-file-size-description = The maximum size of one file. 0 turns files off.
chat-setting-limits-account-files-size = File storage per person
chat-setting-limits-account-files-size-description = The maximum size of all files of one account.
chat-setting-limits-cluster-files-size = Total file storage
chat-setting-limits-cluster-files-size-description = The maximum size of all files in the chat.
chat-setting-limits-files = Number of files
chat-setting-limits-files-description = The maximum number of files, of which one account can have a fifth. Each takes about 500 bytes of every server's memory.
chat-setting-limits-password-length = Shortest password
chat-setting-limits-password-length-description = The minimum number of characters in a new password.
chat-setting-limits-accounts = Accounts
chat-setting-limits-accounts-description = The maximum number of accounts.
chat-setting-limits-rooms = Rooms
chat-setting-limits-rooms-description = The maximum number of rooms.
chat-setting-limits-rooms-founded = Rooms per person
chat-setting-limits-rooms-founded-description = How many rooms one account can create.
chat-setting-limits-conversations = Direct conversations
chat-setting-limits-conversations-description = The maximum number of direct conversations.
chat-setting-limits-conversations-each = Direct conversations per person
chat-setting-limits-conversations-each-description = How many one account can start on a server between its restarts.
chat-setting-limits-session-rate = Message rate per person
chat-setting-limits-session-rate-description = Messages per second from one account. Other requests count as several messages.
chat-setting-limits-room-rate = Message rate per room
chat-setting-limits-room-rate-description = Messages per second to one room through one server.
chat-setting-limits-guest-rate = Rate of new accounts
chat-setting-limits-guest-rate-description = New accounts per second on one server.
chat-setting-limits-guest-burst = Burst of new accounts
chat-setting-limits-guest-burst-description = How many accounts can be created at once on one server.
chat-setting-limits-list-rate = Rate of list entries
chat-setting-limits-list-rate-description = Entries of room and member lists that one server scans per second.


why-invalid = that is not valid
why-unknown = that does not exist
why-forbidden = you don't have permission to do that
why-kicked = you were removed from the room
why-busy = the chat is busy; try again later
why-clock-off = the chat's clock is off; try again later
why-not-ready = the chat is not ready; try again later
why-bad-token = you were logged out; log in again
why-conflict = that conflicts with another change
why-bad-mid = your device's clock is ahead
why-protocol = something went wrong; reload the page
why-storage = the chat's storage is failing; try again later
why-expired = the message is older than the room's retention limit
why-unknown-request = this chat needs an upgrade before you can do that
why-no-such-room = that room does not exist, or is hidden from you
why-no-such-person = nobody has that name
why-not-in = you are not in that room
why-join-first = join that room first
why-person-not-in = that person is not in the room
why-person-in = that person is already in the room
why-cannot-write = you can't post in this room
why-by-invitation = that room is private
why-banned = you are banned from the room
why-address-banned = someone at your IP address is banned from the room
why-bad-link = that link is invalid, expired or used up
why-ops-only = only moderators can do that
why-full = a limit has been reached
why-name-taken = that name is taken
why-wrong-password = wrong name or password
why-not-here = that room is not available right now; try again later
why-wrong-key = the room's key is missing or wrong
why-room-full = the room is full
why-other = that did not work


health-action = For details and what to do, run \`chatty health\`.
health-no-quorum = { $server } can't reach a majority of the servers.
health-server-unreachable = { $server } is unreachable.
health-site-away = The site of { $server } has been disconnected for too long.
health-disk-nearly-full = The disk of { $server } is nearly full.
health-disk-full = The disk of { $server } is full.
health-no-space-for-files = { $server } has no space for more files.
health-files-behind = { $server } lacks files that other servers have.
health-file-limit-near = File storage is close to its limit.
health-disk-failing = The disk of { $server } is failing.
health-disk-damaged = Damaged data on { $server } is not repaired yet.
health-disk-rolled-back = The data of { $server } was replaced by an older copy.
health-second-cluster = { $server } has found a server that belongs to another chat.
health-log-forked = { $server } reports that a running server was cloned.
health-clock-wrong = The clock of { $server } is wrong.
health-date-unconfirmed = The date on { $server } has jumped far ahead.
health-certificate-expiring = The certificate of { $server } expires soon, or has expired.
health-web-certificate-expiring = The web certificate of { $server } expires soon, or has expired.
health-push-rejected = A push service rejects the notifications of { $server }.
health-backup-overdue = A scheduled backup of { $server } is overdue.
health-acme-failing = { $server } can't get a web certificate.
health-join-stuck = { $server } has not finished joining.
health-change-stuck = A change of the servers has not finished.
health-roster-conflict = The servers have split into two groups.
health-settings-differ = The settings of { $server } differ from those of the other servers.
health-upgrade-needed = { $server } needs an upgrade.
health-search-index-behind = The search index of { $server } is behind.

app-has-no-role = an app can't have a role
app-paused = this app is paused, because the account of its responsible user is not active
no-such-app = there is no such app
no-such-app-command = that app has no such command
app-commands-invalid = an app can have up to { $max } commands, made of a to z, digits, - and _
app-url-invalid = a request URL starts with https:// and has no spaces
app-responsible-only = only { $nick } can do that; to take the app over, remove it and create it again
app-needs-address = apps need a web address, and no server has one; the operator can set one in the [web] section of server.toml
limit-apps = this chat has reached the limit of { $max } apps; remove one
app-interrupted = the connection was interrupted; check whether it has run before you try again
app-not-connected = { $name } is not connected, so nothing was sent to it
app-not-in-room = that app is no longer in this room
button-changed = that message has changed; read it again before you click
call-not-editable = the start of a call can't be edited
urgent-empty-group = nobody else in @{ $name } is in this room with an active account; add them, or mention someone else
external-extend-first = the end date of { $nick } has passed; first change it under People, in the web app's administration
app-can-only-post = this app can only post, because its responsible user was deleted or has to log in again; an administrator can remove it and create it again
account-is-not-a-person = nobody logs in to that account; choose a person's account
file-account-stranded = your files in rooms that you have left fill your storage; ask their moderators to delete some
scheduled-after-end-date = Your access ends before this message is due. It is sent only if an administrator extends your access.
scheduled-after-sign-on = Your sign-on expires before this message is due. It is sent only if you have renewed your sign-on by then.
mention-cut-off = { $nick } can't read this conversation, because they no longer share a room with everyone in it
not-sent-logged-out = your password changed, the device that scheduled it was logged out, or your account was not active
external-has-no-role = an external member can't have a role or a voice
app-person-restricted = { $nick } is responsible for this app, and was removed from the room or made read-only; undo that, or replace the app
external-inviters-only = only administrators and inviters can invite external members
conversation-unknown = this server doesn't have that group conversation; start it again by choosing its members


shell-conversations = Conversations
shell-tabs = Main pages
shell-home = Home
shell-activity = Activity
shell-saved = Saved
shell-people = People
shell-jump = Jump to\u2026
shell-favourites = Favourites
shell-rooms = Rooms
shell-direct-messages = Direct messages
shell-browse = Browse or create
shell-new-message = New message
shell-invite = Invite people
shell-own-profile = profile and settings
shell-draft = draft
shell-private = private
shell-new-room = New
shell-mentions =
    { $count ->
        [one] { $shown } mention
       *[other] { $shown } mentions
    }
shell-unread = { $shown } unread
shell-read-all = Mark everything as read
shell-read-all-question = Mark everything as read?
shell-read-all-confirm = Mark all as read
shell-read-all-effect = This includes all conversations, threads and Activity, on all your devices.


shell-loading = Loading\u2026
shell-muted = muted
shell-search = Search
shell-pins-and-files = Pins and files
shell-members-online = Members, { $count } online
shell-members-of = Members of { $name }
shell-about = About { $name }
shell-back-mentions =
    { $count ->
        [one] Conversations, { $shown } mention
       *[other] Conversations, { $shown } mentions
    }
shell-back-unread = Conversations, unread messages
shell-back-new-room = Conversations, a new room


shell-connection = Connection details
shell-connected = You are connected. Each dot in the logo is one of this chat's servers.
shell-not-connected = You are not connected to any server.
shell-server-current = Connected
shell-server-up = Running
shell-server-down = Not responding
shell-disconnected = You disconnected.
shell-disconnected-because = Disconnected: { $reason }
shell-reconnect = Reconnect
shell-offline = You're offline. Changes will be sent later.
shell-reconnecting = Reconnecting\u2026 No server has responded for { $duration }.
shell-site-away = No connection to { $site } since { $time }. Messages will be exchanged when it returns.
shell-health = The servers need attention.
shell-health-count =
    { $count ->
        [one] Show the problem
       *[other] Show { $count } problems
    }
shell-notify-offer = Do you want notifications for mentions and direct messages?
shell-notify-enable = Enable notifications
shell-notify-home-screen = To get notifications, add chatty to your Home Screen.
shell-notify-how = Show me how
shell-no-thanks = No thanks


shell-active-rooms = Active
shell-archived-rooms = Archived
shell-start-group = Or start a private group\u2026
shell-open = Open
shell-open-room = Open { $name }
shell-join = Join
shell-join-keyed = Enter
shell-keyed-room = Which room
shell-join-with-key = Enter a room that has a key
shell-join-room = Join { $name }
shell-create-heading = Create a room
shell-create-room = Create room
shell-room-name = Room name
shell-room-name-corrected = It will be called { $name }.
shell-visibility = Visibility
shell-visibility-private = Private
shell-visibility-public = Public
shell-private-effect = Only people you invite can find and read it.
shell-public-effect = Anyone in this chat can join it.
shell-search-rooms = Search rooms
shell-more-rooms = Search to see { $count } more.
shell-rooms-failed = The rooms couldn't be loaded: { $reason }
shell-no-rooms = No rooms found.
shell-loading-rooms = Loading rooms\u2026
shell-member-count =
    { $count ->
        [one] { $count } member
       *[other] { $count } members
    }


shell-room-is-private = This room is private. Only its members can read it.
shell-added-by = { $name } added you.
shell-topic = Topic
shell-save-topic = Save topic
shell-view-profile = View profile
shell-add-people = Add people
shell-invite-to-room = Invite to this room
shell-add-favourite = Add to favourites
shell-remove-favourite = Remove from favourites
shell-mark-read = Mark as read
shell-restrictions = Key, limit and bans
shell-defaults = Rooms for newcomers
shell-copy-link = Copy link to this room
shell-link-copied = Link copied
shell-notify-all = Notify me of all messages
shell-mute = Mute
shell-new-message-from = New message from { $name }
shell-unmute = Unmute
shell-close-conversation = Close conversation
shell-leave = Leave room
shell-leave-question = Leave { $name }?
shell-leave-last = You are its last member. If you leave, nobody can read it or add you again.
shell-leave-private = This room is private. You need a new invitation to rejoin it or read its messages.
shell-room-settings = Room settings
shell-private-room = Private room
shell-make-public = Make public
shell-make-public-question = Make { $name } public?
shell-make-public-effect = Everyone in this chat will be able to read it, including all earlier messages.
shell-hide-room = Hide from the room directory
shell-moderated = Only moderators can post
shell-restrict-mentions = Only moderators can use @channel and @here
shell-webhooks = Webhooks
shell-rename-room = Rename room
shell-archive = Archive room
shell-archive-question = Archive { $name }?
shell-archive-effect = It leaves everyone's sidebar, and nobody can post in it. Its messages stay, and you can unarchive it later.
shell-delete = Delete room
shell-delete-question = Delete { $name }?
shell-delete-effect = The room and all its messages are deleted for everyone. This can't be undone.
shell-archived-notice = This room is archived. You can read it, but nobody can post.
shell-unarchive = Unarchive
shell-favourite = Favourite
shell-defaults-effect = People who are new to the chat join these rooms automatically. Only public rooms can be chosen.
shell-defaults-first = Newcomers start in { $room }.


shell-add-people-to = Add people to { $room }
shell-add-to-room = Add { $name } to a room
shell-add-who = People to add
shell-add-room = Room
shell-add-choose-room = Choose a room
shell-add-public = Anyone you add finds the room in their sidebar.
shell-add-private = This room is private. Anyone you add can read its earlier messages.
shell-add-no-rooms = You aren't in any room that you can add people to.
shell-add = Add
shell-adding = Adding\u2026
shell-offer =
    { $count ->
        [one] { $names } isn't in this room.
       *[other] { $names } aren't in this room.
    }
shell-offer-accept = Add to this room
shell-offer-dismiss = Don't add


shell-intro-direct = This is the beginning of your conversation with { $name }.
shell-intro-start = This is the beginning of { $name }.
shell-intro-welcome = Welcome to { $name }
shell-intro-empty = No messages yet. Say hello, or start with one of these.
shell-intro-name = Give the chat a name
shell-intro-invite = Invite your team
shell-intro-add = Add people to this room
shell-intro-defaults = Choose rooms for newcomers
shell-intro-browse = Find more rooms
shell-intro-profile = Complete your profile


shell-pins = Pins
shell-files = Files
shell-no-pins = Nothing is pinned yet. Pinned messages stay here, where everyone in the room can find them.
shell-no-files = No files have been shared here yet.
shell-older-files = Show older files
shell-show-message = Show in conversation
shell-unpin = Unpin
shell-retry = Try again


push-file = [file: { $name }, { $size }] { $caption }
push-call = Started a call
push-author-bot = { $name } (bot)
push-author-app = { $name } (app)
push-author-imported = { $name } (imported)
push-author-external = { $name } (external)
push-poll = Poll: { $poll }
push-forward = Forwarded a message
push-forward-comment = Forwarded a message: { $comment }
push-group = a group conversation



view-restriction-invalid = That value is not valid for this restriction.
view-all-users =
    People in this chat:
    { $list }
view-you-are-owner = You now own this chat. Invite people to get started.
view-link-needs-number = Enter a number of people, for example /link 4
view-user-suspended = Suspended { $nick }. Their messages remain.
view-new-owner = { $nick } now owns the chat.
view-inviter-added = { $nick } can now invite people.
view-inviter-removed = { $nick } can no longer invite people.
view-link-is-for-owner = This is an owner's link. Use /own LINK.
view-link-is-invitation = This is an invitation. Use /accept LINK.
view-link-is-reset = This link resets a password. Open it in a new tab.
view-link-incomplete = This link is incomplete. Copy all of it.
view-online = here
view-away = away
view-role-owner = owner
view-role-inviter = inviter
view-suspended = suspended
view-marked-away = You are marked as away.
view-marked-back = You are no longer marked as away.
view-room-deleted = Deleted { $name } and all its messages.
view-no-such-room = there is no room { $name }
view-all-rooms-hint = /appoint NICK ROOM makes a member a moderator. /delete ROOM deletes a room.
view-all-rooms =
    All rooms in this chat:
    { $list }
view-moderator-appointed = { $nick } is now a moderator of that room.
view-no-members = no members
view-one-member = 1 member
view-members = { $count } members
view-no-moderator = no moderator
view-token-id-invalid = That is not a token's ID.
view-delete-account-usage = Use /delete-account [NICK] [--messages].
view-deletes-own-account-and-messages = This deletes your account and all its messages
view-deletes-own-account = This deletes your account but keeps its messages
view-deletes-account-and-messages = This deletes the account { $nick } and all its messages
view-deletes-account = This deletes the account { $nick } but keeps its messages
view-deleted-own-account-and-messages = Deleted your account and all its messages.
view-deleted-own-account = Deleted your account.
view-deleted-account-and-messages = Deleted the account { $nick } and all its messages.
view-deleted-account = Deleted the account { $nick }.
view-not-connected = You are not connected yet. Try again in a moment.
view-room-name-empty = Enter a name for the room.
view-room-name-spaces = Room names can't contain spaces. Try { $suggestion }.
view-room-name-taken = The name { $name } is taken. Choose another one.
view-invitations-usage = Type /invitations for the list, then /invitations revoke ID. A link or "all" works too.
view-invitation-links =
    Share one of these invitation links. They expire in a week:
    { $links }
view-invitation-needs-account = If this chat is by invitation only, they need an account already.
view-invitation-revoke-hint = To revoke it: /invitations revoke { $id }
view-no-invitations = You have no active invitations.
view-invitations =
    Active invitations (/invitations revoke ID revokes one):
    { $list }
view-chat-renamed = This chat is now called { $name }.
view-chat-name = This chat is called { $name }.
view-chat-unnamed = This chat has no name. The owner can set one with /chatname NAME.
view-expiry-soon = under an hour
view-expiry-hours = { $count } hours
view-expiry-days = { $count } days
view-invitation-line = { $summary }, expires in { $left }
view-reset-links =
    Send one of these links to { $nick } privately. It sets a new password, and works once, for a day:
    { $links }
view-role-invalid = The role must be inviter, owner or member: /appoint NICK as inviter
view-user-unsuspended = { $nick } is no longer suspended.
view-name-released = The name { $nick } is available again.
view-no-devices = Your account exists only on this device. Use /register NAME PASS to keep it.
view-devices =
    You are logged in on:
    { $list }
    Use /logout DEVICE to log one out.
view-password-was-reset = Your password was reset on { $at } with a link from { $by }.
view-device-logged-out = Logged out { $name }.
view-enter-current-password = Enter your current password. It is hidden as you type.
view-enter-new-password = Enter a new password.
view-repeat-new-password = Enter the new password again.
view-password-changed = Password changed. Your other devices must log in again.
view-passwords-differ = The passwords don't match, so nothing was changed. Type /password to try again.
view-registered = You registered { $name }. Log in with that name on other devices.
view-away-with-reason = away: { $reason }
view-account-id = account { $id }
view-this-device = this device
view-device-today = since today
view-device-one-day = for a day
view-device-days = for { $count } days
view-an-operator = an administrator


view-notifies-everyone = This notifies everyone in { $name }.
view-notifies-online = This notifies everyone in { $name } who is online: { $online } of { $total } members.
view-notifies-members =
    { $count ->
        [one] This notifies the only member of { $name }.
       *[other] This notifies all { $count } members of { $name }.
    }
view-activity-urgent = Urgent
view-activity-mention = Mention
view-activity-saved = Saved
view-activity-thread = Thread
view-quiet-hours-weekend = { $hours }, at weekends { $weekend }
view-has-paused = notifications paused
view-name-unclear = @{ $name } notifies nobody, because it may mean several people. Write one of these instead: { $choices }.
view-activity-offline = You're offline. This list loads when you are connected again.
view-activity-one-reply = 1 new reply
view-activity-many-replies = 99+ new replies
view-activity-replies = { $count } new replies
view-activity-in-room = { $kind } in { $name }
view-activity-in-direct = { $kind } in your messages with { $name }
view-urgent-needs-mention = An urgent message must mention the people who should acknowledge it, as in @ann.
view-on = on
view-off = off
view-paused-minutes = on for { $count } min
view-paused-hours = on for { $count } hours
view-notification-settings =
    Do not disturb: { $pause } (/dnd)
    Quiet hours: { $hours } (/quiet-hours)
    Your name without @ notifies you: { $name } (/alerts name)
    Urgent messages always notify you: { $urgent } (/alerts urgent)
view-room-muted = Muted { $name } on all your devices. Only mentions of your name notify you.
view-user-muted = Muted { $name } on all your devices. Their messages no longer notify you.
view-unmuted = Unmuted { $name }.
view-also-muted =
    { $text }
    also muted: { $names }
view-still-muted =
    { $text }
    still muted: { $names }
view-direct-always-notifies = Every direct message notifies you, unless you mute the conversation.
view-notified-muted = In { $name }, you are notified of mentions of your name, because it is muted.
view-notified-all = In { $name }, you are notified of all messages.
view-notified-mentions = In { $name }, you are notified of mentions and highlight words.
view-no-highlights = You have no highlight words. Add one with /highlight WORD.
view-highlights = Your highlight words: { $words }
view-user-blocked = Blocked { $nick }. Their messages are hidden until you unblock them.
view-user-unblocked = Unblocked { $nick }.
view-nobody-blocked = You haven't blocked anyone. Use /ignore NICK to block someone.
view-blocked-users = Blocked users: { $names }. Use /unignore NICK to unblock someone.
view-highlight-added = \u201C{ $word }\u201D now notifies you on all your devices.
view-highlight-removed = \u201C{ $word }\u201D no longer notifies you.
view-change-failed = Your change was not saved: { $failure }
view-change-unsure = Your change may not have been saved: { $failure }
view-server-too-old = This chat needs an upgrade before you can do that.
view-quiet-hours-invalid = Quiet hours must start and end at two different times of day.
view-no-such-item = No item has that number. /activity lists them.
view-nothing-to-acknowledge = No loaded message waits for your acknowledgement.
view-unsaved = Removed from your saved messages.
view-saved = Saved for later. /saved lists your saved messages.
view-thread-followed = You follow this thread.
view-thread-unfollowed = You no longer follow this thread.
view-room-mentions-moderators = Only moderators can use @channel and @here in this room.
view-room-mentions-everyone = Everyone can use @channel and @here in this room.
view-no-thread = No thread is open.
view-offline = You're offline. Try again when you are connected.


view-deletes-room = This deletes { $room } and all its messages
view-deletes-message = This deletes the message for everyone
view-transfers-room = This makes { $nick } the founder of this room instead of you
view-makes-room-public = This lets everyone read this room, including its earlier messages
view-transfers-chat = This transfers ownership of the chat to { $nick }
view-releases-name = This lets anyone take the name { $nick }
view-irreversible = { $effect }. You can't undo it.
view-last-member = You are the last member of { $room }. If you leave, nobody can read it or add you again.
view-long-text = This text is { $kilobytes } KB and will be sent as { $count } messages.
view-deletes-own-last = This deletes your last message for everyone. You can't undo it.
view-deletes-own-matching = This deletes your last message with that text for everyone. You can't undo it.
view-deletes-their-last = This deletes { $nick }'s last message for everyone. You can't undo it.
view-deletes-their-matching = This deletes { $nick }'s last message with that text for everyone. You can't undo it.
view-leaves-private-room = { $name } is private. Unless a member adds you again, you can never read it again.
view-list-more = and { $count } more
view-list-empty = (none)
view-list-more-names = and { $count } more: { $names }
view-role-founder = founder
view-role-moderator = moderator
view-online-at = online
view-nick-was-taken = The name { $taken } is taken. You are now known as { $nick }.
view-nick-changed = You are now known as { $nick }.
view-one-person = 1 person
view-people = { $count } people
view-topic = Topic of { $room }: { $topic }
view-ago-minutes = less than an hour ago
view-ago-hour = an hour ago
view-ago-hours = { $count } hours ago
view-ago-day = a day ago
view-ago-days = { $count } days ago
view-topic-set-by = Topic of { $room }, set by { $nick } { $when }: { $topic }
view-server-connected = connected
view-server-behind = { $count } events behind
view-servers =
    Servers:
    { $list }
view-no-pins = No pinned messages.
view-pins =
    pinned:
    { $list }
view-escape-hint = { $reason } To send it as a message, start with two slashes: //{ $typed }
view-name-spaces = Names can't contain spaces. Try { $suggestion }
view-room-not-user = { $name } is a room, not a user.
view-usage = Usage: { $usage }
view-perhaps-password = Not sent, because it may contain a password. To send it as a message, start with two slashes.
view-hint-server = chatty connects to an available server automatically. /status lists the servers
view-hint-login = Use /login NAME PASS to log in
view-hint-voice = /room voice NICK lets a member post in a moderated room, and /room no voice NICK undoes that
view-hint-archive = /room archive archives this room, and /room unarchive undoes that
view-unknown-command-hint = Unknown command /{ $typed }. { $hint }.
view-unknown-command-near = Unknown command /{ $typed }. Did you mean /{ $near }?
view-unknown-command = Unknown command /{ $typed }. See /help.
view-command-example = Example: { $example }
view-command-aliases = Aliases: { $aliases }
view-no-matching-message = No loaded message fits. Scroll up to it, find it with /search, or wait until it is sent.
view-rule-public = public
view-rule-private = private
view-rule-listed = listed
view-rule-hidden = hidden
view-writers-all = anyone in it can post
view-writers-members = only members can post
view-writers-registered = only people with a password can post
view-writers-moderators = only moderators can post
view-room-rules = { $name } is { $visibility } and { $listing }; { $writers }
view-user-banned = Banned { $nick }.
view-user-unbanned = Unbanned { $nick }.
view-user-read-only = { $nick } is now read-only.
view-user-can-post = { $nick } can post again.
view-room-now-public = Everyone can now read this room, including its earlier messages.
view-the-new-room = the new room
view-room-rules-hint = To change it: /room public, private, listed, hidden, all, members, registered or moderated
view-invited = { $by } invited you to #{ $name }.
view-no-restrictions = No other restrictions. To add one: { $usage }
view-restrictions =
    Restrictions (to remove one: /room no \u2026):
    \`\`\`
    { $list }
    \`\`\`
view-conversation-unlisted = That conversation is not in your list. Open it first.
view-enter-name-and-password = Type your name, then your password. The password is hidden as you type.
view-pin-no-match = No loaded message contains that text. Scroll up to it first.
view-unpinned = Message unpinned.
view-not-listed = { $name } is not in your conversation list.
view-close-hint = /q closes a direct message. Use /leave to leave this room, or /quit to exit chatty.
view-not-listed-join = { $name } is not in your conversation list. Join it first.
view-read-only-not-sent = { $reason }. Your message was not sent.
view-nothing-to-edit = There is no message of yours here that you can edit, or it is still being sent.
view-no-more-results = There are no more results. /search WORDS starts a new search.
view-no-such-result = No search result has that number.
view-terminal-only = That command only works in the terminal. In a browser, use the buttons.
view-no-transfer = There is no transfer to cancel.
view-upload-cancelled = Cancelled the upload of { $name }.


view-event-joined = { $name } joined
view-event-left = { $name } left
view-event-banned = { $name } banned { $target }
view-event-removed = { $name } removed { $target }
view-event-demoted = { $name } changed a role: { $target } is no longer a moderator
view-event-promoted = { $name } changed a role: { $target } is now a moderator
view-event-topic-cleared = { $name } cleared the topic
view-event-topic = { $name } set the topic: { $topic }
view-event-retention = { $name } set message retention: { $limit }
view-event-nick = { $name } is now known as { $nick }
view-retention-day = a day
view-retention-days = { $count } days
view-retention-messages =
    { $count ->
        [one] the last message
       *[other] the last { $count } messages
    }
view-retention-forever = forever
view-retention-both = { $days }, and { $messages }
view-unnamed-room = room
view-needs-room = That only works in a room. Open one first.
view-room-renamed = { $before } was renamed to { $name }.
view-thread-root-unavailable = This message is unavailable.
view-thread-root-deleted = This message was deleted.
view-room-was-deleted = the room was deleted
view-room-deleted-by = { $by } deleted the room
view-recreate-hint = You can create a new room with that name.
view-you-were-banned = { $by } banned you from { $name }
view-you-were-removed = { $by } removed you from { $name }
view-left-elsewhere = You left on another device
view-closed = { $cause }.
view-closed-with-advice = { $cause }. { $advice }
view-rejoin-hint = You can rejoin it from the list of rooms.
view-rejoin-needs-moderator = To return, ask a moderator to add you.
view-send-failed = { $failure }. This message was not sent to { $name }
view-send-unsure = { $failure }. This message may not have been sent to { $name }
view-reply-failed = Your reply was not sent: { $failure }. Open its thread to retry.
view-reply-unsure = Your reply may not have been sent: { $failure }. Open its thread to retry.
view-jump-bad-link = That is not a link to a message. Check that you copied all of it.
view-jump-missing = That message has expired, or does not exist.
view-jump-not-synced = That message has expired, or has not arrived yet.
view-jump-failed = That message could not be opened: { $failure }
view-jump-forbidden = That message is in a conversation that you can't read, or that was deleted.
view-jump-blocked = That message is from a user you blocked.
view-jump-deleted = That message was deleted.
view-leave-unlisted = You can't leave a conversation that is not in your list.
view-leave-only-conversation = This is your only conversation. Join another room first.
view-you-left = You left this room
view-you-left-room = You left { $name }. { $advice }


view-looking-for = Looking for { $target }
view-logging-in = Logging in as { $name }
view-unfinished-draft = Unfinished draft: { $text }
view-not-sent = Not sent: { $text }
view-typed-not-sent-to = What you typed to { $target } was not sent: { $typed }
view-typed-not-sent-login = What you typed while logging in was not sent: { $typed }
view-server-silent = not responding
view-messages-queued = Messages can't be sent right now, so yours are queued.
view-upload-failed = The upload of { $name } failed: { $reason }
view-cannot-edit = You can't edit that message: { $text }
view-edit-empty = A message can't be empty. To remove it, delete it instead.
view-edit-too-long = An edit can have at most { $kilobytes } KB.
view-reaction-invalid = A reaction must be one emoji, such as \u{1F44D}. Type : and a name to find one.
view-permalink =
    To open that message, add this to the web app's address:
    #{ $link }
view-changes-waiting = { $count } changes are waiting. Try again once you are connected.
view-pinned = Message pinned.
view-edited-message-deleted = The message that you were editing was deleted.
view-thread-too-long = This thread is too long to show in full. Scroll up in the conversation to read its older replies.
view-user-admitted = { $nick } can now join, and is notified if online.
view-search-date-invalid = Write the date as { $filter }:YYYY-MM-DD.
view-search-name-missing = Write a name right after { $filter }:, without a space.
view-search-too-long = That search is too long. Use fewer words.
view-main-site = the main site
view-call-bad-offer = Calls don't work in this browser. Use Chrome, Edge or Firefox.
view-call-no-address = This server has no address for calls. Tell your administrator.
view-call-disabled = Calls have been turned off.
view-call-removed = You no longer have access to this call.
view-call-moved = You have joined the call on another device.
view-language = en
view-change-replicated = Your changes are now safely saved.
view-change-stored = Your change is not safely saved yet, because part of the chat is unreachable.
view-room-created-by-joining = Created the room { $name }.
view-thread-failed = The thread could not be loaded: { $reason }
view-quote-loading = Loading\u2026
view-quote-deleted = Message deleted
view-quote-unavailable = Message unavailable
view-room-created = Created the room { $name }.
view-edit-text-failed = Your edit was not saved ({ $failure }): { $text }
view-edit-text-unsure = Your edit may not have been saved ({ $failure }): { $text }
view-edit-failed = Your edit was not saved: { $failure }
view-edit-unsure = Your edit may not have been saved: { $failure }
view-delete-failed = The message was not deleted: { $failure }
view-delete-unsure = The message may not have been deleted: { $failure }
view-reaction-failed = Your reaction was not saved: { $failure }
view-reaction-unsure = Your reaction may not have been saved: { $failure }
view-room-created-unopened = Created the room { $name }.
view-room-joined = You joined { $name }. It is in your conversation list.
view-invitation-accepted = Invitation accepted.
view-room-members =
    Members of { $name }:
    { $list }
view-rooms =
    Rooms (/join NAME to join one):
    { $list }
view-no-topic = { $name } has no topic
view-no-such-room-spaces = There is no room { $name }. Names can't contain spaces: to create one, try /join { $name }-{ $key }
view-still-logging-in = Not sent, because you are still logging in. Try again in a moment.
view-message-too-long = That message is too long (the limit is 1 MB). It is saved as a draft.
view-no-conversation = No conversation is open yet
view-file-hash-invalid = The file was not sent, because its hash is malformed.
view-caption-is-command = The file was not sent, because its caption starts with a slash. Start it with two slashes to send it as text.
view-because-logging-in = you are still logging in
view-because-closed = its conversation was closed
view-because-no-mention = an urgent message must mention someone with @
view-because-many-uploads = too many uploads are unfinished
view-file-not-sent = Not sent, because { $problem }: { $text }
view-reply-target-gone = The message that you replied to is gone. Not sent: { $text }
view-confirm-with-enter = { $warning } Press Enter again to confirm, or clear the text to cancel.
view-read-only-draft = { $reason }. Your message was not sent and is saved as a draft.
view-edit-looks-like-password = Not saved, because that looks like a password. Cancel the edit to use a command.
view-unsent-too-long = A message must have a text of at most { $kilobytes } KB.
view-unsent-being-sent = That message is being sent. Save your edit once it has arrived.
view-unsent-gone = That message is no longer here. Copy your text, and cancel the edit.


view-help-me = send an action or a notice
view-help-msg = send a direct message
view-help-group = write to several people
view-help-text = send text starting with a slash
view-help-join = join or create a room
view-help-leave = leave a room
view-help-rooms = list rooms, or create one
view-help-who = list members; look up a user
view-help-topic = show or set the topic; list pins
view-help-edit = edit your last message
view-help-delete-message = delete the last message with TEXT
view-help-reply = reply to the last message
view-help-react = react to the last one with TEXT
view-help-vote = vote in the last open poll
view-help-thread = open or close a thread
view-help-permalink = show the link to a message
view-help-search = search messages
view-help-goto = open a link, hit N, or the newest
view-help-upload = send a photo or a file
view-help-save = save a file; cancel a transfer
view-help-notify = choose what notifies you
view-help-activity = list mentions, threads or saved
view-help-later = save a message for later
view-help-markread = mark as read, or as unread
view-help-follow = in a thread: follow; send to room
view-help-urgent = send as urgent; acknowledge
view-help-dnd = pause your notifications
view-help-quiet-hours = pause them every day
view-help-alerts = show or change what notifies you
view-help-pin = pin the last message with TEXT
view-help-kick = remove a user from the room
view-help-ban = ban a user from the room
view-help-quiet = make a user read-only
view-help-invite = add a user to the room
view-help-room = public, private, key KEY, limit N\u2026
view-help-op = add or remove a moderator
view-help-transfer = transfer the room to a member
view-help-rename = rename the room
view-help-delete = delete a room you founded
view-help-nick = change your name
view-help-register = register your account, or log in
view-help-password = change password; manage devices
view-help-away = set or clear your away status
view-help-mute = mute a room's notifications
view-help-ignore = block a user's messages
view-help-highlight = get notified about a word
view-help-link = create an invitation link
view-help-invitations = list invitations, or revoke them
view-help-chatname = show or set the chat's name
view-help-approve = log in a new device of yours
view-help-verify = finish a login with a code
view-help-accept = accept an invitation link
view-help-own = claim ownership of the chat
view-help-people = list all users, or all rooms
view-help-suspend = suspend or restore an account
view-help-reset-password = create a password reset link
view-help-appoint = give an unmoderated room an op
view-help-appoint-as-inviter = set role: inviter, owner, member
view-help-delete-account = delete your or a user's account
view-help-free = release the name of a lost account
view-help-win = go to conversation N, like Alt-N
view-help-clear = clear the screen, keep history
view-help-say = send TEXT exactly as typed
view-help-shrug = append \xAF\\_(\u30C4)_/\xAF to a message
view-help-status = show server status; exit chatty
view-help-help = list commands, or explain one
view-help-help-messages = upload, edit, reply and search
view-help-help-ops = commands for room moderators
view-help-help-owner = invitations and owner commands
view-help-help-also = irssi, WeeChat, Slack commands

view-no-such-button = No message here has that button. Type /click and its label.
view-app-command-usage = Name the app and one of its commands: /app NAME COMMAND.
view-button-changed = That message has changed. Read it again before you click.
view-button-confirm = { $question } Do it again to confirm.
view-app-offline = You are not connected, so nothing was sent.
view-app-timeout = { $name } didn't answer in time. It may have done it already, but won't do it later.


view-reminder = Reminder: { $text }
view-scheduled-not-sent = Your scheduled message was not sent.
view-schedule-ordinary = Only an ordinary message can be sent later.
view-scheduled-gone = That message no longer waits. It may have been sent.
view-scheduled-no-conversation = Open that conversation first, or copy the text.
view-not-scheduled = Not scheduled: { $failure }. It is saved as a draft.
view-no-open-poll = There is no open poll here.
view-forward-unavailable = Forwarded a message that is private or no longer exists
`,Gi="en-GB",gt="en-XA",Ji="abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ",Xi="\xE1\u0180\xE7\xF0\xE9\u0192\u011D\u0125\xED\u0135\u0137\u013C\u0271\xF1\xF3\xFE\u01EB\u0155\u0161\u0163\xFA\u1E7D\u0175\u1E8B\xFD\u017E\xC1\u0181\xC7\xD0\xC9\u0191\u011C\u0124\xCD\u0134\u0136\u013B\u1E40\xD1\xD3\xDE\u01EA\u0154\u0160\u0162\xDA\u1E7C\u0174\u1E8A\xDD\u017D",Zi=t=>t.replace(/[a-z]/gi,e=>Xi.charAt(Ji.indexOf(e))),He=class{constructor(e,n,o=r=>r){this.locale=e;this.#e=new je(e,{useIsolating:!1,transform:o}),this.#r=`
${n}`}locale;#e;#r;format(e,n){this.#e.hasMessage(e)||this.#n(e);let o=this.#e.getMessage(e)?.value;if(!o)return;let r=[],i=this.#e.formatPattern(o,n,r);return r.length===0?i:void 0}#n(e){let n=this.#r.indexOf(`
${e} =`);if(n<0)return;let[o=""]=this.#r.slice(n+1).split(/\n(?=[a-z])/,1);this.#e.addResource(new ze(o));for(let[,r=""]of o.matchAll(/\{ *([a-z][\w-]*) *\}/g))this.#e.hasMessage(r)||this.#n(r)}},Yt=new He(Gi,po),Me=Yt;function ho(t){t===null?Me=Yt:t.locale===gt?Me=new He("el",po,Zi):Me=new He(t.locale,t.source)}function Te(){let[t=""]=Me.locale.split("-");return(typeof window>"u"?[]:navigator.languages).find(n=>n.startsWith(`${t}-`))??Me.locale}var Qt=(t,e)=>Me.format(t,e)??Yt.format(t,e);function l(t,e){let n=Qt(t,e);return n===void 0&&console.error(`the message ${t} or one of its arguments is missing`),n??t}function qe(t){let e={};return()=>e[Te()]??=t(Te())}var Yi=qe(t=>new Intl.ListFormat(t)),Qi=qe(t=>new Intl.NumberFormat(t)),en=t=>Yi().format(t),es=t=>Qi().format(t);function tn(t){let e=["size-bytes","size-kilobytes","size-megabytes","size-gigabytes"],n=0;for(;n<e.length-1&&Math.round(t/1e3**n)>=1e3;)n+=1;let o=t/1e3**n;return l(e[n]??"",{amount:o<10?Math.round(o*10)/10:Math.round(o)})}var ts=864e13,ns=qe(t=>new Intl.DateTimeFormat(t,{dateStyle:"medium",timeStyle:"short"}));function le({code:t,args:e={}}){let n={};for(let[o,r]of Object.entries(e))if(typeof r!="object")n[o]=r;else if("bytes"in r)n[o]=tn(r.bytes);else if("time"in r)n[o]=ns().format(Math.min(r.time,ts));else{let i=le(r);i!==void 0&&(n[o]=i)}return Qt(t,n)}f();p();var nn=`\0${String(Math.random())}\0`;function B(t,e){let n={};for(let[o,r]of Object.entries(e))n[o]=typeof r=="object"?nn+o+nn:r;return l(t,n).split(nn).map((o,r)=>r%2===0?o:e[o])}f();p();function mo(t=Promise.resolve()){"serviceWorker"in navigator&&(navigator.serviceWorker.addEventListener("message",({data:e})=>{let[n]=performance.getEntriesByType("navigation");e==="redirected"&&n?.type!=="reload"&&location.reload()}),t.then(()=>navigator.serviceWorker.register("/worker.js")).catch(()=>{}))}f();p();f();p();var Ce=class{__destroy_into_raw(){let e=this.__wbg_ptr;return this.__wbg_ptr=0,go.unregister(this),e}free(){let e=this.__destroy_into_raw();_.__wbg_machine_free(e,0)}act(e,n){let o=+e,r=we(n,_.__wbindgen_malloc,_.__wbindgen_realloc),i=F,s=_.machine_act(this.__wbg_ptr,o,r,i);if(s[1])throw yt(s[0])}affairs(){let e,n;try{let i=_.machine_affairs(this.__wbg_ptr);var o=i[0],r=i[1];if(i[3])throw o=0,r=0,yt(i[2]);return e=o,n=r,ue(o,r)}finally{_.__wbindgen_free(e,n,1)}}bytes_in(e,n,o){let r=+e,i=+n,s=Ke(o,_.__wbindgen_malloc),c=F;_.machine_bytes_in(this.__wbg_ptr,r,i,s,c)}complete(e){let n=we(e,_.__wbindgen_malloc,_.__wbindgen_realloc),o=F,r=_.machine_complete(this.__wbg_ptr,n,o);var i=rs(r[0],r[1]);return _.__wbindgen_free(r[0],r[1]*4,4),i}connected(e,n){_.machine_connected(this.__wbg_ptr,e,n)}disconnected(e,n,o){let r=+e,i=+n,s=we(o,_.__wbindgen_malloc,_.__wbindgen_realloc),c=F;_.machine_disconnected(this.__wbg_ptr,r,i,s,c)}ends(e){_.machine_ends(this.__wbg_ptr,e)}hidden(e){_.machine_hidden(this.__wbg_ptr,e)}kept(e,n){_.machine_kept(this.__wbg_ptr,e,n)}constructor(e,n,o,r,i,s,c,u){let m=BigInt.asIntN(64,n),d,b,S,h,v,N,T,C,P,R,M,V,Z,te;try{d=_t(e,_.__wbindgen_malloc),b=F,S=Ke(o,_.__wbindgen_malloc),h=F,v=Ke(r,_.__wbindgen_malloc),N=F,T=xo(i)?0:_t(i,_.__wbindgen_malloc),C=F,P=_t(s,_.__wbindgen_malloc),R=F,M=_t(c,_.__wbindgen_malloc),V=F,Z=we(u,_.__wbindgen_malloc,_.__wbindgen_realloc),te=F}catch(g){throw Z&&_.__wbindgen_free(Z,te*1,1),M&&(_.__externref_drop_slice(M,V),_.__wbindgen_free(M,V*4,4)),P&&(_.__externref_drop_slice(P,R),_.__wbindgen_free(P,R*4,4)),T&&(_.__externref_drop_slice(T,C),_.__wbindgen_free(T,C*4,4)),v&&_.__wbindgen_free(v,N*1,1),S&&_.__wbindgen_free(S,h*1,1),d&&(_.__externref_drop_slice(d,b),_.__wbindgen_free(d,b*4,4)),g}let O=_.machine_new(d,b,m,S,h,v,N,T,C,P,R,M,V,Z,te);if(O[2])throw yt(O[1]);return this.__wbg_ptr=O[0],go.register(this,this.__wbg_ptr,this),this}next_deadline(){let e=_.machine_next_deadline(this.__wbg_ptr);return e[0]===0?void 0:e[1]}people(){let e=_.machine_people(this.__wbg_ptr),n;return e[0]!==0&&(n=ue(e[0],e[1]),_.__wbindgen_free(e[0],e[1]*1,1)),n}poll(){return _.machine_poll(this.__wbg_ptr)}seen(e){_.machine_seen(this.__wbg_ptr,e)}show(e){let n,o;try{let s=we(e,_.__wbindgen_malloc,_.__wbindgen_realloc),c=F,u=_.machine_show(this.__wbg_ptr,s,c);var r=u[0],i=u[1];if(u[3])throw r=0,i=0,yt(u[2]);return n=r,o=i,ue(r,i)}finally{_.__wbindgen_free(n,o,1)}}timeout(e){_.machine_timeout(this.__wbg_ptr,e)}unkept(e,n){let o=+e,r=we(n,_.__wbindgen_malloc,_.__wbindgen_realloc),i=F;_.machine_unkept(this.__wbg_ptr,o,r,i)}woke(e){_.machine_woke(this.__wbg_ptr,e)}};Symbol.dispose&&(Ce.prototype[Symbol.dispose]=Ce.prototype.free);function yo(t){let e,n;try{let o=Ke(t,_.__wbindgen_malloc),r=F,i=_.hash_file(o,r);return e=i[0],n=i[1],ue(i[0],i[1])}finally{_.__wbindgen_free(e,n,1)}}function wo(t,e,n){let o=+t,r=+e,i=Ke(n,_.__wbindgen_malloc),s=F,c=_.hash_piece(o,r,i,s);var u=rn(c[0],c[1]).slice();return _.__wbindgen_free(c[0],c[1]*1,1),u}function vo(t){_.setShortcodes(t)}function bo(t){_.setTranslator(t)}function os(){return{__proto__:null,"./chatty_page_bg.js":{__proto__:null,__wbg_Error_208446807d0d1e30:function(e,n){return Error(ue(e,n))},__wbg___wbindgen_string_get_7ce8eee7fd327545:function(e,n){let o=n,r=typeof o=="string"?o:void 0;var i=xo(r)?0:we(r,_.__wbindgen_malloc,_.__wbindgen_realloc),s=F;vt().setInt32((e>>>0)+4,s,!0),vt().setInt32((e>>>0)+0,i,!0)},__wbg___wbindgen_throw_4c88d8bf264fd984:function(e,n){throw new Error(ue(e,n))},__wbg_call_a410eb4b59ed5965:function(){return _o(function(e,n,o){return e.call(n,o)},arguments)},__wbg_call_fc92fee6137d452d:function(){return _o(function(e,n,o,r){return e.call(n,o,r)},arguments)},__wbg_error_0f03ea4f4a0dcc1f:function(e,n){console.error(ue(e,n))},__wbg_length_186163212ffe79c3:function(e){return e.length},__wbg_new_37eb45aaf5eeb820:function(){return new Array},__wbg_new_from_slice_b8daf545a41c6aa0:function(e,n){return new Uint8Array(rn(e,n))},__wbg_prototypesetcall_13162965d1fe7aa3:function(e,n,o){Uint8Array.prototype.set.call(rn(e,n),o)},__wbg_push_c9f4893fc209f768:function(e,n){return e.push(n)},__wbindgen_generic_0000000000000001:function(e){return e},__wbindgen_generic_0000000000000002:function(e,n){return ue(e,n)},__wbindgen_init_externref_table:function(){let e=_.__wbindgen_externrefs;e.set(0,void 0),e.set(1024,void 0),e.set(1025,null),e.set(1026,!0),e.set(1027,!1)}}}}var go=typeof FinalizationRegistry>"u"?{register:()=>{},unregister:()=>{}}:new FinalizationRegistry(t=>_.__wbg_machine_free(t,1));function So(t){let e=_.__externref_table_alloc();return _.__wbindgen_externrefs.set(e,t),e}function rs(t,e){t=t>>>0;let n=vt(),o=[];for(let r=t;r<t+4*e;r+=4)o.push(_.__wbindgen_externrefs.get(n.getUint32(r,!0)));return _.__externref_drop_slice(t,e),o}function rn(t,e){return t=t>>>0,Ae().subarray(t/1,t/1+e)}var ye=null;function vt(){return(ye===null||ye.buffer.detached===!0||ye.buffer.detached===void 0&&ye.buffer!==_.memory.buffer)&&(ye=new DataView(_.memory.buffer)),ye}function ue(t,e){return t=t>>>0,ss(Ae().subarray(t,t+e))}var Ve=null;function Ae(){return(Ve===null||Ve.byteLength===0)&&(Ve=new Uint8Array(_.memory.buffer)),Ve}function _o(t,e){try{return t.apply(this,e)}catch(n){let o=So(n);_.__wbindgen_exn_store(o)}}function xo(t){return t==null}function Ke(t,e){let n=e(t.length*1,1)>>>0;return Ae().set(t,n/1),F=t.length,n}function _t(t,e){let n=e(t.length*4,4)>>>0;for(let o=0;o<t.length;o++){let r=So(t[o]);vt().setUint32(n+4*o,r,!0)}return F=t.length,n}function we(t,e,n){if(n===void 0){let c=Ge.encode(t),u=e(c.length,1)>>>0;return Ae().subarray(u,u+c.length).set(c),F=c.length,u}let o=t.length,r=e(o,1)>>>0,i=Ae(),s=0;for(;s<o;s++){let c=t.charCodeAt(s);if(c>127)break;i[r+s]=c}if(s!==o){s!==0&&(t=t.slice(s)),r=n(r,o,o=s+t.length*3,1)>>>0;let c=Ae().subarray(r+s,r+o),u=Ge.encodeInto(t,c);s+=u.written,r=n(r,o,s,1)>>>0}return F=s,r}function yt(t){let e=_.__wbindgen_externrefs.get(t);return _.__externref_table_dealloc(t),e}var wt=new TextDecoder("utf-8",{ignoreBOM:!0});wt.decode();var is=2146435072,on=0;function ss(t){return on+=t.length,on>=is&&(wt=new TextDecoder("utf-8",{ignoreBOM:!0}),wt.decode(),on=t.length),wt.decode(t)}var Ge=new TextEncoder;"encodeInto"in Ge||(Ge.encodeInto=function(t,e){let n=Ge.encode(t);return e.set(n),{read:t.length,written:n.length}});var F=0,as,cs,_;function ls(t,e){return cs=t,_=t.exports,as=e,ye=null,Ve=null,_.__wbindgen_start(),_}async function us(t,e){if(typeof Response=="function"&&t instanceof Response){if(!t.ok)throw new Error(`failed to fetch Wasm: ${t.status} ${t.statusText} fetching '${t.url}'`);if(typeof WebAssembly.instantiateStreaming=="function")try{return await WebAssembly.instantiateStreaming(t,e)}catch(r){if(n(t.type)&&t.headers.get("Content-Type")!=="application/wasm")console.warn("`WebAssembly.instantiateStreaming` failed because your server does not serve Wasm with `application/wasm` MIME type. Falling back to `WebAssembly.instantiate` which is slower. Original error:\n",r);else throw r}let o=await t.arrayBuffer();return await WebAssembly.instantiate(o,e)}else{let o=await WebAssembly.instantiate(t,e);return o instanceof WebAssembly.Instance?{instance:o,module:t}:o}function n(o){switch(o){case"basic":case"cors":case"default":return!0}return!1}}var We;async function ko(t){return _!==void 0?_:(We===void 0&&(We=ds(t),We.catch(()=>{We=void 0})),We)}async function ds(t){t!==void 0&&(Object.getPrototypeOf(t)===Object.prototype?{module_or_path:t}=t:console.warn("using deprecated parameters for the initialization function; pass a single object instead")),t===void 0&&(t=new URL("chatty_page_bg.wasm",import.meta.url));let e=os();(typeof t=="string"||typeof Request=="function"&&t instanceof Request||typeof URL=="function"&&t instanceof URL)&&(t=fetch(t));let{instance:n,module:o}=await us(await t,e);return ls(n,o)}f();p();var Eo="content-security-policy",Po="/index.html",fs=/^https?:\/\/[\w.:[\]-]+$/;function ps(t,e){let n=e.filter(r=>fs.test(r)).map(r=>r.replace(/\[.*\]/,"*")),o=n.flatMap(r=>[r,r.replace("http","ws")]);return t.replace(/(connect|img|media)-src[^;]*/g,(r,i)=>[...new Set([...r.split(" "),...i==="connect"?o:n])].join(" "))}async function Mo(t){let e=!1;for(let n of await caches.keys()){let o=await caches.open(n),r=await o.match(Po);if(r===void 0)continue;let i=new Headers(r.headers),s=i.get(Eo);s!==null&&i.set(Eo,ps(s,t)),await o.put(Po,new Response(await r.blob(),{headers:i})),e=!0}return e}f();p();f();p();var sn="chatty-c.1",St=t=>`${t.replace(/^http/,"ws")}/ws`,To=1e3,bt=class{#e;#r;#n=new Map;#o=Promise.resolve();constructor(e,n){this.#e=e,this.#r=n}dial(e,n){let o=new AbortController;this.#n.set(e,{stop:o});let r=performance.now(),i=0;this.#l(n,o.signal).then(()=>(i=performance.now()-r,i>To&&this.#n.has(e)&&this.#e.message(e,new Uint8Array),this.#t())).then(s=>{this.#s(e,n,s,Math.max(To,2*i))}).catch(s=>{this.#c(e,s instanceof Error?s.message:String(s))})}send(e,n){let o=this.#n.get(e)?.socket;o!==void 0&&o.readyState===o.OPEN&&o.send(n)}hang_up(e){let{stop:n,socket:o}=this.#n.get(e)??{};this.#n.delete(e),n?.abort(),o?.close()}hang_up_all(){for(let e of this.#n.keys())this.hang_up(e)}#c(e,n){this.#n.has(e)&&(this.hang_up(e),this.#e.disconnected(e,n))}async#l(e,n){let o=()=>this.#r.fetch(`${e}/ready`,{cache:"no-store",credentials:"omit",signal:n}),r=()=>{throw new Error(l("browser-unreachable"))},i=await o().catch(async()=>{let s=this.#r.offline(n);return s===void 0?r():(await s,o().catch(r))});if(await i.text(),!i.ok)throw new Error(l("browser-not-ready"))}async#t(){let e=this.#o,n=()=>{};return this.#o=new Promise(o=>{n=o}),await e,n}#s(e,n,o,r){let i=this.#n.get(e);if(i===void 0){o();return}i.stop.signal.addEventListener("abort",o),setTimeout(o,r);let s=this.#r.socket(St(n),sn);i.socket=s,s.binaryType="arraybuffer";let c=()=>this.#n.get(e)?.socket===s,u=!1,m=()=>{u=!0,c()&&this.#e.connected(e,n)};s.onopen=m,s.onmessage=({data:d})=>{c()&&d instanceof ArrayBuffer&&this.#e.message(e,new Uint8Array(d))},s.onclose=({reason:d})=>{o(),c()&&this.#c(e,d||(u?l("browser-closed"):l("browser-unreachable")))},s.readyState===s.OPEN&&m()}};var an=5e3;function Ao(t,e){let n=new Map([`${e}/ready`,`${e}/cluster.json`].map(r=>[r,hs(t,r)])),o;try{o=t.socket(St(e),sn)}catch{}return setTimeout(()=>{for(let{stop:r}of n.values())r.abort();n.clear(),o?.close(),o=void 0},an),{offline:r=>t.offline(r),fetch(r,i){let s=n.get(r);return s===void 0?t.fetch(r,i):(n.delete(r),i.signal?.addEventListener("abort",()=>s.stop.abort()),s.response)},socket(r,i){let s=o;return o=void 0,s&&r===St(e)&&s.readyState<=s.OPEN?s:(s?.close(),t.socket(r,i))}}}function hs(t,e){let n=new AbortController,o=t.fetch(e,{signal:n.signal});return o.catch(()=>{}),{response:o,stop:n}}f();p();var Co;function wl(t){Co=t}var No=t=>Co?.(t);var ms=6e4,gs=100,_s={fetch:(t,e)=>fetch(t,e),socket:(t,e)=>new WebSocket(t,e),offline(t){if(!navigator.onLine)return new Promise(e=>{let n=()=>{e()};addEventListener("online",n,{once:!0,signal:t})})}},xt;function ln(){return(xt===void 0||performance.now()-xt.at>an)&&(xt={network:Ao(_s,location.origin),at:performance.now()}),xt.network}var cn;function un(){return cn??=ko({module_or_path:"/machine-f23e508d.wasm"}).then(()=>{vo(No),bo((t,e)=>le({code:t,args:JSON.parse(e)}))},t=>{throw cn=void 0,t}),cn}async function Lo(){document.prerendering&&await new Promise(e=>{document.addEventListener("prerenderingchange",e,{once:!0})});let t=ln();return{origin:location.origin,build:"/machine-f23e508d.wasm",load_machine:un,get database(){return indexedDB},locks:navigator.locks,get page(){return sessionStorage},...t,seed:()=>crypto.getRandomValues(new BigUint64Array(1))[0]??0n,watch(e){document.addEventListener("visibilitychange",()=>{document.hidden?e.hidden():e.seen()}),document.hidden&&e.hidden();for(let[n,o]of[[window,"online"],[window,"pageshow"],[document,"resume"]])n.addEventListener(o,()=>{e.woke()});for(let[n,o]of[[window,"pagehide"],[document,"freeze"]])n.addEventListener(o,()=>{e.ends()})},restart(){let e=Number(sessionStorage.getItem("chatty anew"));Date.now()-e<ms||(sessionStorage.setItem("chatty anew",String(Date.now())),location.reload())},allow_origins:e=>Mo(e).catch(()=>!1),reload(){location.reload()},next_frame:ys}}function ys(t){let e=()=>{clearTimeout(n),cancelAnimationFrame(o),t()},n=setTimeout(e,gs),o=requestAnimationFrame(e)}f();p();f();p();var dn="kept",Io="chatty uploads",de=class t{#e;#r;#n;#o;constructor(e,n,o){this.#e=e,this.#r=n,this.#n=o}static async open(e,n="chatty"){return new t(e,n,await Ro(e,n))}close(){this.#n.close()}reopen(){let e=n=>(this.#n.close(),this.#n=n,!0);return this.#o??=Ro(this.#e,this.#r).then(e,()=>!1).finally(()=>this.#o=void 0),this.#o}transact(e,n,o="relaxed"){return new Promise((r,i)=>{let s=this.#n.transaction(dn,e,{durability:o}),c=n(s.objectStore(dn));s.oncomplete=()=>{r(c)},s.onabort=()=>{i(s.error??new Error("the transaction was aborted"))}})}async transact_or_retry(e,n,o){try{return await this.transact(e,n,o)}catch(r){if(!await this.reopen())throw r;return this.transact(e,n,o)}}};function Ro(t,e){return new Promise((n,o)=>{let r=t.open(e,1);r.onupgradeneeded=()=>r.result.createObjectStore(dn),r.onsuccess=()=>{n(r.result)},r.onerror=()=>{o(r.error??new Error("the database can't be opened"))}})}f();p();var Oo=(t,e)=>!t.includes("page of ")||Object.values(e??{}).some(n=>t.endsWith(n));function Do(t,e){let n=r=>t.act(0,JSON.stringify(r)),o=r=>JSON.parse(t.show(JSON.stringify({count:r,last:null})));try{let r=o(20),{active:i,conversations:s}=r;if(!i)return;i.history==="loaded"&&(i.history="loading"),n({people:{show:{accounts:ws([i,s]),nicks:[]}}});let c=JSON.parse(t.people()??""),u=JSON.parse(t.affairs());n({set_draft:"text"}),n("submit");let m=o(1).active,d=m?.draft===""?m.entries.at(-1):void 0,b=d?.delivery==="sending"?d:null,S={inputs:e,snapshot:r,account:u,people:c,sending:b};return new TextEncoder().encode(JSON.stringify(S))}finally{t.free()}}function Bo(t,e){let n=t.find(o=>o[0]===123);try{let o=JSON.parse(new TextDecoder().decode(n));return o.inputs===e?o:void 0}catch{return}}function ws(t){let e=JSON.stringify(t).matchAll(/"(?:account|person)":"([\w-]+)"/g);return[...new Set(Array.from(e,([,n=""])=>n))]}f();p();var kt=t=>/^\s*\//m.test(t),Et=class{stored;typed;actions=[];#e;constructor(e,n){this.stored=e,this.#e=n}show(){let{snapshot:e,sending:n}=this.stored,{active:o}=e;if(!o)return e;let{submitted:r=[],draft:i=o.draft}=this.typed??{},s=r.filter(u=>!kt(u)).flatMap((u,m)=>n?{...n,id:2**40+m,text:[{text:u}]}:[]),c=r.length>0?null:o.composer_mode;return{...e,active:{...o,draft:i,composer_mode:c,entries:[...o.entries,...s]}}}act(e){let{active:n}=this.stored.snapshot;if(!n)return;let{submitted:o=[],draft:r=n.draft}=this.typed??{};if(typeof e=="object"&&"set_draft"in e)r=e.set_draft;else{if(e!=="submit")return void this.actions.push(e);r.trim()&&(this.stored.sending||kt(r))&&([o,r]=[[...o,r],""])}this.typed={conversation:n.id,submitted:o,draft:r},this.#e({conversation:n.id,submitted:o.filter(i=>!kt(i)),draft:kt(r)?"":r})}};function $o(t,e){let n=()=>e.show({count:0,last:null}).active;JSON.stringify(n()?.id)!==JSON.stringify(t.conversation)&&e.act({open:t.conversation});let o=[];for(let r of t.submitted){if(o.length>0){o.push(r);continue}e.act({set_draft:r}),e.act("submit");let i=n()?.draft;i&&o.push(i)}return e.act({set_draft:[...o,t.draft].filter(Boolean).join(`
`)}),o.length===0}f();p();f();p();var Fo="snapshot",jo="chatty cache ",vs="chatty cache",zo=864e5,Je=t=>jo+Array.from(t.subarray(0,32),e=>e.toString(16).padStart(2,"0")).join(""),Uo=({written_ms:t,expires_ms:e},n=Date.now())=>t-zo<n&&n<e,Pt=class{snapshot_source;#e;#r;#n="";#o=new Map;#c;#l=!1;constructor(e,n){this.#e=e,this.#r=n}async read(e){let n=[];return await this.#u(async()=>{await this.#h(Je(e))&&await this.#f(Je(e),o=>{let r=o.getAllKeys(),i=o.getAll();i.onsuccess=()=>{let s=Date.now();r.result.forEach((c,u)=>{let m=i.result[u];m&&Uo(m,s)?n.push(m.bytes):o.delete(c)})}})}),n}put(e,n,o,r){this.#s(e);let i=Date.now();this.#o.set(n,{bytes:o,written_ms:i,expires_ms:i+r*zo})}retain(e,n){this.#s(e);let o=new Set(n);for(let r of this.#o.keys())o.has(r)||this.#o.delete(r);this.#c=new Set(n.filter(r=>this.#c?.has(r)??!0))}refresh_snapshot(e){e.length>0&&this.#s(e)}async clear(){this.#t(),await this.#u(()=>this.#h(void 0))}#t(){let e={name:this.#n,puts:this.#o,retained:this.#c};return[this.#o,this.#c]=[new Map,void 0],e}#s(e){this.#n!==Je(e)&&this.#t(),this.#n=Je(e),!this.#l&&(this.#l=!0,this.#u(()=>this.#a()))}async#a(){let e=await this.#r().catch(()=>{});this.#l=!1;let{name:n,puts:o,retained:r}=this.#t();if(o.size===0&&r===void 0&&!(await this.#i()).includes(n))return;if(o.size===0&&r?.size===0||e===void 0||Je(e)!==n)return this.#m(n);try{await this.#f(n,s=>{let c=s.getAllKeys();c.onsuccess=()=>{for(let u of c.result)r?.has(u)===!1&&s.delete(u);for(let[u,m]of o)s.put(m,u);this.#d(s)}})}catch{await this.#m(n)}}#d(e){e.delete(Fo);let n=this.snapshot_source;if(n===void 0)return;let o=e.getAllKeys();o.onsuccess=()=>{let r=n.keys(o.result).map(i=>e.get(i));r.at(-1)?.addEventListener("success",()=>{let i=r.map(({result:m})=>m).filter(m=>Uo(m)),s=i.length>0&&n.compute(i.map(m=>m.bytes));if(!s)return;let c=Math.max(...i.map(m=>m.written_ms)),u=Math.min(...i.map(m=>m.expires_ms));e.put({bytes:s,written_ms:c,expires_ms:u},Fo)})}}async#f(e,n){let o=await de.open(this.#e.database,e);try{await o.transact("readwrite",n)}finally{o.close()}}async#i(){return(await this.#e.database.databases()).map(({name:e})=>e??"")}async#h(e){let n=await this.#i();for(let o of n)o.startsWith(jo)&&o!==e&&await this.#m(o);return e!==void 0&&n.includes(e)}#m(e){return new Promise(n=>{let o=this.#e.database.deleteDatabase(e);o.onsuccess=o.onerror=o.onblocked=()=>n()})}async#u(e){await this.#e.locks.request(vs,{},()=>e().catch(()=>{})).catch(()=>{})}};f();p();function Xe(t,e,n){return new Promise(o=>{t.request(e,n,i=>{if(i===null){o(void 0);return}return new Promise(s=>{o(s)})}).catch(()=>{o(void 0)})})}var G=new Uint8Array,bs=100,Ss=1e3,xs=5e3,ks=2e3,Ho=50,Mt=class t{unsent=[];changes=[];pages=[];cache;#e;#r;#n;#o;#c=["",G];#l;#t=G;#s=new Map;#a=new Set;#d;#f=!1;#i=[];#h;constructor(e,n,o,r){this.#e=e,this.#r=n.locks,this.cache=new Pt(n,()=>(this.write(),this.#p("token"))),this.#n=o,this.#o=r}static async open(e,n){let o=await Es(e.locks,e.page),r=new t(await de.open(e.database),e,n,o);return[r.pages=[],r.#l]=await Promise.all([r.#p("pages"),o===0?r.#p("typed"):void 0,r.read()]),await r.#v(),r}async read(){this.write();let[e,n=G,o=G]=await Promise.all([this.#p(`drafts ${String(this.#o)}`),this.#p(`outbox ${String(this.#o)}`),this.#p(`changes ${String(this.#o)}`)]);[this.#c,this.unsent,this.changes]=[e??["",G],[n],[o]]}async token(e){let n=async()=>{let r=await this.#p("token");return r!==void 0&&String(r)!==String(e)?r:void 0},o=await n();if(o===void 0){let r=AbortSignal.timeout(xs),i=await Xe(this.#r,"chatty account",{signal:r});o=await n(),o===void 0?this.#h=i:i?.()}return this.#t=o??G,this.#t}save_token(e){let n=re(e)===re(this.#t);if(this.#t=e,!n){this.#u("token",e);return}this.#e.transact_or_retry("readwrite",r=>{let i=r.get("token");i.onsuccess=()=>{i.result&&re(i.result)===re(e)&&r.put(e,"token")}}).catch(()=>{})}async renewed(e){for(let n=0;n<ks;n+=Ho){let o=await this.#p("token");if(String(o)!==String(e))return this.#t=o??G,o;await new Promise(r=>setTimeout(r,Ho))}this.#t=G,this.#u("token",void 0)}async has_other_account(e){let n=await this.#p("token");return n!==void 0&&re(n)!==re(e)}async forget(){this.#a.clear(),this.#s.clear(),await this.#e.transact_or_retry("readwrite",e=>e.clear(),"default"),await this.cache.clear()}drafts_of(e){let[n,o]=this.#c;return n===re(e)?o:G}save_drafts(e){this.#t.length===0&&this.#c[0]!==""||(this.#c=[re(this.#t),e],this.#u(`drafts ${String(this.#o)}`,this.#c))}save_outbox(e,n,o=G){this.#d=e,[this.unsent,this.changes]=[[n],[o]],this.#m(`changes ${String(this.#o)}`,o),this.#u(`outbox ${String(this.#o)}`,n)}get can_save_typed(){return this.#o===0&&this.#l===void 0}save_typed(e){this.#l=[re(this.#t),e],this.#m("typed",this.#l),this.write()}take_typed(){if(this.#l===void 0)return;let[e,n]=this.#l;if(this.#t.length!==0)return this.#l=void 0,this.#m("typed",void 0),e===re(this.#t)?n:void 0}save_pages(e){this.#u("pages",e)}forget_outbox(){[this.unsent,this.changes]=[[G],[]],this.#m(`changes ${String(this.#o)}`,void 0),this.#u(`outbox ${String(this.#o)}`,void 0)}write(e=!1){if(this.#a.size===0)return;let n=[...this.#a],o=this.#d,r=o===void 0?[]:this.#i.splice(0),i=this.#a.has("token");this.#a.clear(),this.#d=void 0,this.#f=!0;let s=async u=>{this.#i.push(...r);let m=!e&&await this.#e.reopen();if(this.#f=!1,m){for(let d of n)this.#s.has(d)&&this.#a.add(d);this.#d??=o,this.write(!0);return}i&&(this.#t=G),o!==void 0&&this.#b(u)};this.#e.transact("readwrite",u=>{for(let m of n){let d=this.#s.get(m);d===void 0?u.delete(m):u.put(d,m)}for(let{slot:m}of r)qo(u,m);u.transaction.commit()}).then(()=>{this.#f=!1;for(let{release:u}of r)u();o!==void 0&&this.#n.saved(o),i&&this.#h?.(),this.write()},s)}#m(e,n){this.#s.set(e,n),this.#a.add(e)}#u(e,n){this.#m(e,n),this.#f||this.write()}#b(e){this.#e.transact("readwrite",o=>{qo(o,String(this.#o)),this.#o===0&&o.delete("typed")}).catch(()=>{});let n=e instanceof Error?e.message:l("browser-no-storage");this.#n.save_failed(l("browser-outbox-not-saved",{reason:n}))}async#p(e){return(await this.#e.transact_or_retry("readonly",o=>o.get(e))).result}async#v(){let e=await this.#e.transact_or_retry("readonly",n=>n.getAllKeys());for(let n of e.result){let o=typeof n=="string"&&/^(?:outbox|changes) (\d+)$/.exec(n)?.[1];if(!o||Number(o)===this.#o)continue;let r=await Xe(this.#r,fn(o),{ifAvailable:!0});r!==void 0&&(this.unsent.push(await this.#p(`outbox ${o}`)??G),this.changes.push(await this.#p(`changes ${o}`)??G),this.#i.push({slot:o,release:r}))}}},re=t=>String(t.subarray(0,32));function qo(t,e){t.delete(`outbox ${e}`),t.delete(`changes ${e}`)}var fn=t=>`chatty page ${String(t)}`;async function Es(t,e){let n=e.getItem("chatty place");if(n!==null){let o=AbortSignal.timeout(Ss);if(await Xe(t,fn(Number(n)),{signal:o})!==void 0)return Number(n)}for(let o=0;o<bs;o++)if(await Xe(t,fn(o),{ifAvailable:!0})!==void 0)return e.setItem("chatty place",String(o)),o;throw new Error("too many tabs are open")}var Ps=1e4,Ms=5e3,Ts=1e4,As=3e3,Cs=1e3,Ns=15e3,Ze=t=>JSON.stringify(t,(e,n)=>typeof n=="string"?n.replace(new RegExp("\\p{Surrogate}","gu"),"\uFFFD"):n),Tt=class t{#e;#r;#n=new Set;#o=new Set;#c=new Set;#l=new Set;#t;#s;#a;#d;#f;#i=new Uint8Array;#h=[];#m="";#u;#b=!1;#p=!1;#v;#_={};#T;#S=!1;#A=!1;#C=!1;#x=!1;constructor(e){this.#e=e,this.#r=new bt({connected:(n,o)=>{(this.#b||o!==e.origin)&&this.#U(o),this.#b=!0,clearTimeout(this.#v),this.#v=void 0,this.#m=o,this.#g((r,i)=>{r.connected(i,n)})},disconnected:(n,o)=>{this.#g((r,i)=>{r.disconnected(i,n,o)}),this.#p||this.#O()},message:(n,o)=>{this.#g((r,i)=>{r.bytes_in(i,n,o)})}},e)}static async open(e={},n,o){let r=new t(n??await Lo());return r.#_=e,await r.#D(o),r}async signIn(e){this.#_=e,await this.#P()}async forget(){this.act("quit");let e=this.#t;if(this.#t=void 0,e===void 0)return;await e.forget(),await(await de.open(this.#e.database,Io)).transact("readwrite",o=>o.clear(),"default")}async reloadIfSafe(){this.#t===void 0||!await this.#e.allow_origins([])&&(await this.#M(this.#e.origin)).length===0||(this.#w(),this.#e.reload())}async save(){return this.#w(),await this.#t?.read(),this.#t!==void 0&&!this.#A}requireFactor(){this.#w(),this.#y("","factor_required")}act(e){this.#a?.act(e),this.#g((n,o)=>{n.act(o,Ze(e))})}show(e){return this.#a?.show()??JSON.parse(this.#s.show(Ze(e)))}accountState(){return this.#a?.stored.account??JSON.parse(this.#s.affairs())}people(){if(this.#a)return this.#a.stored.people;let e=this.#s.people();return e!==void 0&&(this.#f=JSON.parse(e)),this.#f}allowsGuests(){return this.#C}complete(e){return this.#a?[]:this.#s.complete(e)}hasOrigin(e){return(this.#u??[]).includes(e)||this.#h.includes(e)}origins(){return[...new Set([this.#m,...this.#h])].filter(Boolean)}hashPiece=wo;hashFile=yo;onPickFile(e){return this.#l.add(e),()=>this.#l.delete(e)}async fetchJson(e){for(let n of this.#h)try{let o=await this.#e.fetch(n+e,{signal:AbortSignal.timeout(Ns)});if(o.ok)return await o.json()}catch{}throw new Error(`no server has ${e}`)}onChange(e){return this.#n.add(e),()=>this.#n.delete(e)}onNotification(e){return this.#o.add(e),()=>this.#o.delete(e)}onLoginRequired(e){return this.#c.add(e),()=>this.#c.delete(e)}async#D(e){this.#t=await this.#F();let n=this.#M(this.#e.origin),o=this.#t?.pages??[],r=o.length>0?o:await n,i=r.length>0?r:this.#_.servers??[];this.#i=await this.#t?.token()??new Uint8Array;let s=await Promise.race([this.#t?.cache.read(this.#i),new Promise(c=>setTimeout(c,As))]);this.#h=[this.#e.origin,...i.filter(c=>c!==this.#e.origin)],e&&s&&await this.#B(s,e),await this.#e.load_machine(),this.#E(s),this.#t&&this.#$(this.#t),n.then(c=>this.#I(c)),this.#e.watch({seen:()=>{this.#x=!1,this.#g((c,u)=>{c.seen(u)})},hidden:()=>{this.#x=!0,this.#g((c,u)=>{c.hidden(u)}),this.#w(),this.#d!==void 0&&this.#L()},woke:()=>{this.#g((c,u)=>{c.woke(u)})},ends:()=>{this.#w()}})}async#B(e,n){let o=this.#t?.can_save_typed&&Bo(e,this.#N());o&&(this.#a=new Et(o,r=>this.#t?.save_typed(r)),await n(this),await new Promise(r=>this.#e.next_frame(()=>setTimeout(r))))}#$({cache:e}){e.snapshot_source={keys:n=>{let{active:o}=this.show({count:0,last:null});return n.filter(r=>Oo(r,o?.id))},compute:n=>Do(this.#R(n),this.#N())},this.#k()}#N(){let{unsent:e=[],changes:n=[]}=this.#t??{};return[this.#e.build,Te(),this.#t?.drafts_of(this.#i),...e,...n].join(" ")}#k(){this.#d??=setTimeout(()=>this.#L(),Cs)}#L(){clearTimeout(this.#d),this.#d=void 0,this.#t?.cache.refresh_snapshot(this.#i)}#R(e){let n=this.#t?.drafts_of(this.#i)??new Uint8Array,{unsent:o,changes:r=[]}=this.#t??{},i=Ze(this.#_);return new Ce(this.#h,this.#e.seed(),this.#i,n,o,r,e,i)}#E(e=[]){let{name:n="",link:o="",device:r="",checks_name:i=!1,password:s,reset:c,login:u}=this.#_;this.#_={name:n,link:o,device:r,checks_name:i},this.#s=this.#R(e);let m=this.#a;this.#a=void 0,this.#g((h,v)=>{if(this.#x&&h.hidden(v),s!==void 0){let N=c===void 0?{log_in:[n,s]}:{reset_password:[c,s]};h.act(v,Ze({account:N}))}u&&h.act(v,Ze({account:{security:u}})),h.timeout(v)});let d=this.#t?.take_typed(),b=m?.typed??d,S=!b||$o(b,this);for(let h of m?.actions??[])this.act(h);if(!S)for(let h of this.#n)h()}async#P(){this.#r.hang_up_all(),await this.#t?.read(),this.#E()}async#F(){let e={saved:o=>{this.#g((r,i)=>{r.kept(i,o)})},save_failed:o=>{this.#A=!0,this.#g((r,i)=>{r.unkept(i,o)})}},n=new Promise(o=>setTimeout(o,Ts));return Promise.race([Mt.open(this.#e,e),n]).catch(()=>{})}async#M(e){try{let n=AbortSignal.timeout(Ps),o=await this.#e.fetch(`${e}/cluster.json`,{signal:n}),{pages:r,direct:i=[],guests:s}=await o.json(),c=[...r,...i];return this.#p||=i.length>0,e===this.#e.origin&&(this.#C=s!=="no"),this.#t?.save_pages(c),c}catch{return[]}}async#U(e){await this.#I(await this.#M(e))}async#I(e){e.length!==0&&(this.#u=e.every(n=>this.#h.includes(n))?void 0:e,this.#u!==void 0&&await this.#e.allow_origins(e))}async#O(){let e=this.#u;e===void 0||this.#t===void 0||!await this.#e.allow_origins(e)||this.#u===void 0||(this.#u=void 0,this.#w(),this.#e.reload())}#g(e){if(!this.#a)try{this.#j(e)}catch(n){throw n instanceof WebAssembly.RuntimeError&&this.#e.restart(),n}}#j(e){e(this.#s,performance.now());for(let r=this.#s.poll();r!==void 0;r=this.#s.poll())this.#z(r);clearTimeout(this.#T);let n=this.#s.next_deadline();if(n===void 0)return;let o=()=>{this.#g((r,i)=>{r.timeout(i)})};this.#T=setTimeout(o,Math.max(0,Math.ceil(n-performance.now())))}#z(e){switch(e[0]){case"dial":this.#r.dial(e[1],e[2]),this.#u!==void 0&&e[2]===this.#e.origin&&(this.#v??=setTimeout(()=>{this.#O()},Ms));break;case"send":this.#r.send(e[1],e[2]);break;case"hang_up":this.#r.hang_up(e[1]);break;case"keep_drafts":this.#t?.save_drafts(e[1]),this.#k();break;case"keep_outbox":this.#t?.save_outbox(e[1],e[2],e[3]),this.#k();break;case"cache_put":this.#t?.cache.put(this.#i,e[1],e[2],e[3]);break;case"cache_retain":this.#t?.cache.retain(this.#i,e[1]);break;case"keep_token":{let n=this.#i.length===0;this.#i=e[1],this.#t?.save_token(e[1]),n&&this.#t?.drafts_of(e[1]).length?this.#P():this.#_.link="";break}case"changed":this.#W();break;case"pick_file":for(let n of this.#l)n();break;case"call":{let n=JSON.parse(e[1]);for(let o of this.#o)o(n);break}case"ended":e[1]==="stranger"?this.#H():e[1]==="locked"||e[1]==="deleted"?this.#q(e[2],e[1]):e[1]==="unrecorded"?this.#y(e[2],"refused"):e[1]==="expired"||e[1]==="factor_required"?this.#y(e[2],this.#i.length===0?"refused":e[1]):e[1]!=="goodbye"&&this.#i.length===0&&this.#y(e[2],e[1]);break}}async#H(){let e=this.#i;e.length!==0&&(this.#t?.forget_outbox(),this.#i=await this.#t?.token(e)??new Uint8Array,this.#E())}async#q(e,n){if(n==="deleted"&&!await this.#t?.has_other_account(this.#i)){await this.forget(),this.#i=new Uint8Array,this.#y(e,"deleted");return}let o=await this.#t?.renewed(this.#i);this.#i=o??new Uint8Array,o!==void 0?await this.#P():this.#y(e,"locked")}#y(e,n){for(let o of this.#c)o(e,n)}#w(){this.#g((e,n)=>{e.ends(n)}),this.#t?.write()}#W(){this.#S||(this.#S=!0,this.#e.next_frame(()=>{this.#S=!1;for(let e of this.#n)e()}))}};f();p();f();p();f();p();var I,Vo,Ls,fe,pn,Rt,Ko,Ct,Go,gn,hn,Jo,Qe=Symbol.for("pv"),It={},Ot=[],Rs=/^m(i|n|o|s|text|space)$/,Xo=Array.isArray,Zo=Ot.slice,be=Object.assign;function ve(t){t&&t.parentNode&&t.remove()}function Ye(t,e,n,o,r){var i={type:t,props:e,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Qe,__v:r||++Vo,__i:-1,__u:0};return!r&&I.vnode&&I.vnode(i),i}function du(){return{current:null}}function A(t){return t.children}function Nt(t,e){this.props=t,this.context=e,this.__g=0}function Se(t,e){if(e!=null){for(var n;e<t.__k.length;e++)if((n=t.__k[e])&&n.__e)return n.__e;if(typeof t.type!="function"||t.props.__P)return null}return t.__&&Se(t.__,t.__i+1)}function mn(t){(8&t.__g||(t.__g|=8,fe.push(t),Rt++))&&pn==I.debounceRendering||((pn=I.debounceRendering)||queueMicrotask)(Yo)}function Yo(){try{for(var t,e,n,o,r,i,s,c=1;fe.length;)if(I.__k&&I.__k(),fe.length>c&&fe.sort(Ko),t=fe.shift(),c=fe.length,t&&8&t.__g&&(r=t.__P)&&(o=(e=t.__v).__e,i=[],s=[],(n=be({constructor:Qe},e)).__v=e.__v+1,I.vnode&&I.vnode(n),_n(r,n,e,t.__n,r.namespaceURI,32&e.__u?[o]:null,i,o||Se(e),32&e.__u,s),n.__v=e.__v,n.__.__k[n.__i]=n,nr(i,n,s),e.__=e.__e=null,n.__e!=o))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.some(function(u){return u&&(n.__e=u.__e)})}finally{(Rt=fe.length)&&(pn||queueMicrotask)(Yo)}}function Qo(t,e,n,o,r,i,s,c,u,m,d){var b,S,h,v,N,T,C,P=o.__k||Ot;for(Xo(e)||(e=[e]),u=Is(n,e,P,u,T=e.length),b=0;b<T;b++)(h=n.__k[b])!=null&&(S=~h.__i&&P[h.__i]||It,h.__i=b,C=_n(t,h,S,r,i,s,c,u,m,d),v=h.__e,(S.ref!=h.ref||8&S.__u)&&(S.ref&&yn(S.ref,null,h,S),h.ref&&d.push(h.ref,h.__c||v,h)),N=N||v,!(4&h.__u)||h.__v&&u&&u==S.__e&&typeof h.type=="function"?typeof h.type=="function"&&C!==void 0?u=C:v&&(u=v.nextSibling):u=er(h,u,t,!S.__v),S.__&&(S.__=S.__e=null),h.__u&=-21);return n.__e=N,u}function Is(t,e,n,o,r){var i,s,c,u,m,d,b,S,h,v=n.length,N=v,T=0,C=0,P=t.__k=Array(r);for(i=0;i<r;i++)(s=e[i])!=null&&typeof s!="boolean"&&typeof s!="function"?(typeof s!="object"||s.constructor===String?s=P[i]=Ye(null,s):Xo(s)?s=P[i]=Ye(A,{children:s}):s.constructor===Qe&&s.__b?s=P[i]=Ye(s.type,s.props,s.key,s.ref,s.__v):P[i]=s,u=i+T,s.__=t,s.__b=t.__b+1,c=null,~(m=s.__i=Os(s,n,u,N))&&(N--,(c=n[m])&&(c.__u|=2)),c&&c.__v?(s.__u|=16,m==u-1?T--:m==u+1?T++:m!=u&&(m>u?T--:T++,C=1)):(~m||(r>v?T--:r<v&&T++),typeof s.type!="function"&&(s.__u|=4))):P[i]=null;if(C){for(d=[],b=[],i=0;i<r;i++)if((s=P[i])&&16&s.__u){for(T=0,S=d.length;T<S;)d[h=T+S>>1]<s.__i?T=h+1:S=h;d[T]=s.__i,b[i]=T+1}for(T=d.length;i--;)b[i]&&(b[i]==T?T--:P[i].__u|=4)}if(N)for(i=0;i<v;i++)!(c=n[i])||2&c.__u||(c.__e==o&&(o=Se(c)),wn(c,c));return o}function er(t,e,n,o){var r,i,s,c,u;if(typeof t.type=="function"){if(t.props.__P)return e;if(r=t.__k)for(i=0;i<r.length;i++)(s=r[i])&&(s.__=t,e=er(s,e,n,!1));return e}for(e&&!e.parentNode&&(e=Se(t))&&!e.parentNode&&(e=null),c=t.__e,u=e;u&&u.nodeType==8;)u=u.nextSibling;for(c!=u&&(!o&&n.moveBefore&&c.parentNode?n.moveBefore(c,e):n.insertBefore(c,e||null)),e=c;(e=e&&e.nextSibling)&&e.nodeType==8&&!e.data.startsWith("$s"););return e}function Os(t,e,n,o){var r,i=t.key,s=t.type,c=e[n],u=c&&!(2&c.__u);if(c===null&&i==null||u&&i==c.key&&s==c.type)return n;if(o>(u?1:0)){for(r=n-1;r>=0;r--)if((c=e[r])&&!(2&c.__u)&&i==c.key&&s==c.type)return r;for(r=n+1;r<e.length;r++)if((c=e[r])&&!(2&c.__u)&&i==c.key&&s==c.type)return r}return-1}function Wo(t,e,n){n==null&&(n=""),e[0]=="-"?t.setProperty(e,n):t[e]=n}function At(t,e,n,o,r){var i,s;if(e=="style")if(typeof n=="string")t.style.cssText=n;else{if(typeof o=="string"&&(t.style.cssText=o=""),o)for(e in o)n&&e in n||Wo(t.style,e);if(n)for(e in n)o&&n[e]===o[e]||Wo(t.style,e,n[e])}else if(e[0]=="o"&&e[1]=="n")typeof n!="function"&&(n=null),(t.__e||(t.__e={}))[e]=n,n&&typeof o=="function"||(s=hn[e]||(hn[e]=Ds(e)),(t.__a||(t.__a={}))[e]=gn,i=e!=(e=e.replace(Go,"$1")),(e=e.slice(2))[0]<"a"&&(e=e.toLowerCase()),n?t.addEventListener(e,s,i):t.removeEventListener(e,s,i));else{if(r=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!="width"&&e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{return void(t[e]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&n==1?"":n)}}function Ds(t){return function(e){var n=this.__e;if(n){if(n=n[t],e[Ct]==null)e[Ct]=gn++;else if(e[Ct]<this.__a[t])return;return n(I.event?I.event(e):e)}}}function _n(t,e,n,o,r,i,s,c,u,m){var d,b,S,h,v,N,T,C,P,R,M,V,Z,te,O,g,x,L,z=e.type;if(e.constructor!==Qe)return null;128&n.__u&&(u=32&n.__u,d=n.__c.__z)&&(e.__u|=u,b=i=[],d.nodeType==8?c=Lt(d,i):i.push(d),c=i[0]||c),(d=I.__b)&&d(e);e:if(typeof z=="function"){S=s.length;try{if(C=e.props,P=(d=z.prototype)&&d.render,R=(d=z.contextType)&&o[d.__c],M=d?R?R.props.value:d.__:o,(h=n.__c)?(e.__c=h,2&h.__g&&(h.__g|=1)):(P?e.__c=h=new z(C,M):(e.__c=h=new Nt(C,M),h.constructor=z,h.render=$s),R&&R.sub(h),h.state||(h.state={}),h.__n=o,h.__g|=8,h.__h=[],h.__k=[]),P&&(h.__s||(h.__s=h.state),z.getDerivedStateFromProps&&(h.__s==h.state&&(h.__s=be({},h.__s)),be(h.__s,z.getDerivedStateFromProps(C,h.__s)))),v=h.props,N=h.state,h.__v=e,n.__c){if(C!==v&&P&&!z.getDerivedStateFromProps&&h.componentWillReceiveProps&&h.componentWillReceiveProps(C,M),e.__v==n.__v&&!(8&h.__g)||!(4&h.__g)&&h.shouldComponentUpdate&&h.shouldComponentUpdate(C,h.__s,M)===!1){e.__v!=n.__v&&(h.props=C,h.state=h.__s,h.__g&=-9),e.__e=n.__e,e.__k=n.__k,e.__k.some(function(U){U&&(U.__=e)}),Ot.push.apply(h.__h,h.__k),h.__k=[],h.__h.length&&s.push(h),c=Se(n);break e}h.componentWillUpdate&&h.componentWillUpdate(C,h.__s,M),P&&h.componentDidUpdate&&h.__h.push(function(){h.componentDidUpdate(v,N,T)})}else P&&!z.getDerivedStateFromProps&&h.componentWillMount&&h.componentWillMount(),P&&h.componentDidMount&&h.__h.push(h.componentDidMount);h.context=M,h.props=C,h.__P=t,h.__g&=-5,V=I.__r,Z=P?1:25;do h.__g&=-9,V&&V(e),d=h.render(h.props,h.state=h.__s,h.context);while(8&h.__g&&--Z);P&&(Ot.push.apply(h.__h,h.__k),h.__k=[]),h.state=h.__s,h.getChildContext&&(o=be({},o,h.getChildContext())),P&&n.__c&&h.getSnapshotBeforeUpdate&&(T=h.getSnapshotBeforeUpdate(v,N)),te=d&&d.type===A&&d.key==null?d.props.children:d,C.__P&&(d=c,r=(t=C.__P).namespaceURI,u=i=null,n.props&&n.props.__P!=t&&(n.__k.some(function(U){U&&wn(U,U)}),n.__k=null),c=n.__k&&Se(n,0)),c=Qo(t,te,e,n,o,r,i,s,c,u,m),C.__P&&(e.__e=null,c=d),e.__u&=-161,b&&b.some(ve),h.__h.length&&s.push(h),1&h.__g&&(h.__g&=-4)}catch(U){if(s.length=S,e.__v=null,u||i)if(U&&U.then){if(e.__u|=128|u,i){for(~(x=i.indexOf(c||void 0))||(x=i.length);(L=i[x-1])&&L.nodeType==8;)x--;for(;x<i.length;x++)if(L=i[x])if(i[x]=null,O){if(L==g)break}else{if(L.nodeType!=8)break;L.data.startsWith("$s")&&(g=Lt(O=L))}}if(!O){for(;c&&c.nodeType==8&&c.nextSibling;)c=c.nextSibling;O=c}(d=Lt(O=e.__c.__z||(e.__c.__z=O)))?(e.__e=O,c=d):e.__e=c,c=c&&c.nextSibling}else i&&i.some(ve);else e.__e=n.__e;e.__k||(e.__k=n.__k||[]),e.__k.some(function(X){X&&(X.__=e)}),U&&U.then||tr(e),(d=n.__c)&&d.__v!=e&&((e.__c=d).__v=e),I.__e(U,e,n)}}else c=e.__e=Bs(n.__e,e,n,o,r,i,s,u,m,t);return(d=I.diffed)&&d(e),c}function Lt(t,e){if(t&&t.nodeType==8&&t.data.startsWith("$s"))for(var n=1;t=t.nextSibling;){if(t.nodeType==8){if(t.data.startsWith("$s"))n++;else if(t.data.startsWith("/$s")&&!--n)return t}e&&e.push(t)}}function tr(t){t&&(t.__c&&(t.__c.__g|=4),t.__k&&t.__k.some(tr))}function nr(t,e,n){for(var o=0;o<n.length;)yn(n[o++],n[o++],n[o++]);I.__c&&I.__c(e,t),t.some(function(r){try{t=r.__h,r.__h=[],t.some(function(i){i.call(r)})}catch(i){I.__e(i,r.__v)}})}function Bs(t,e,n,o,r,i,s,c,u,m){var d,b,S,h,v,N,T,C,P=n.props||It,R=e.props,M=e.type;if(M=="svg"?r="http://www.w3.org/2000/svg":M=="math"?r="http://www.w3.org/1998/Math/MathML":r||(r="http://www.w3.org/1999/xhtml"),i){for(d=0;d<i.length;d++)if((v=i[d])&&(M?v.localName==M:v.nodeType==3)){t=v,i[d]=null;break}}if(!t){if(C=m.ownerDocument||document,!M)return C.createTextNode(R);t=C.createElementNS(r,M,R.is?R:m),c&&(I.__m&&I.__m(e,i),c=!1),i=null}if(M){if(m=M=="template"&&t.content||t,i=M=="textarea"&&R.defaultValue!=null?null:i&&Zo.call(m.childNodes),!c&&i)for(P={},d=0;d<t.attributes.length;d++)P[(v=t.attributes[d]).name]=v.value;for(d in P)v=P[d],d=="dangerouslySetInnerHTML"?S=v:d=="children"||d in R||d=="value"&&"defaultValue"in R||d=="checked"&&"defaultChecked"in R||At(t,d,null,v,r);for(d in R)v=R[d],d=="children"?h=v:d=="dangerouslySetInnerHTML"?b=v:d=="value"?N=v:d=="checked"?T=v:c&&typeof v!="function"||P[d]===v||At(t,d,v,P[d],r);b?(c||S&&(b.__html==S.__html||b.__html==t.innerHTML)||(t.innerHTML=b.__html),e.__k=[]):(S&&(t.textContent=""),(M=="foreignObject"||r=="http://www.w3.org/1998/Math/MathML"&&Rs.test(M))&&(r="http://www.w3.org/1999/xhtml"),Qo(m,h,e,n,o,r,i,s,i?i[0]:n.__k&&Se(n,0),c,u),i&&i.some(ve)),c&&M!="textarea"||(d="value",M=="progress"&&N==null?t.removeAttribute(d):N==null||N===t[d]&&(M!="progress"||N)||At(t,d,N,P[d],r),d="checked",T!=null&&T!=t[d]&&At(t,d,T,P[d],r))}else P===R||c&&t.data==R||(t.data=R);return t}function yn(t,e,n,o){try{typeof t=="function"?e?e.__x=t(e)||1:o&&(o=o.__c||o.__e)&&(e=o.__x)&&(o.__x=null,typeof e=="function"?e():t(null)):t.current=e}catch(r){I.__e(r,n)}}function wn(t,e,n){var o,r,i,s;if(I.unmount&&I.unmount(t),!(o=t.ref)||o.current&&o.current!=t.__e||yn(o,null,e,t),o=t.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(c){I.__e(c,e)}o.__P=o.__n=null}if(o=t.__k)for(s=0;s<o.length;s++)o[s]&&wn(o[s],e,typeof t.type!="function"||n&&!t.props.__P);n||((o=t.__c)&&(o=o.__z)&&(r=Lt(o,i=[]))&&(o==t.__e&&i.some(ve),ve(r),ve(o)),ve(t.__e)),t.__e=t.__c=t.__=null}function $s(t,e,n){return this.constructor(t,n)}function or(t,e){var n,o,r,i;I.__&&I.__(t,e),e.nodeType==9&&(e=e.documentElement),o=(n=t&&32&t.__u)?null:e.__k,e.__k=Ye(A,{children:[t]}),r=[],i=[],_n(e,e.__k,o||It,It,e.namespaceURI,o?null:e.firstChild?Zo.call(e.childNodes):null,r,o?o.__e:e.firstChild,n,i),nr(r,e.__k,i),e.__k.props.children=null}function fu(t){function e(n){var o,r;return this.getChildContext||(o=new Set,(r={})[e.__c]=this,this.getChildContext=function(){return r},this.shouldComponentUpdate=function(i){this.props.value!=i.value&&o.forEach(function(s){s.__g|=4,mn(s)})},this.sub=function(i){o.add(i);var s=i.componentWillUnmount;i.componentWillUnmount=function(){o.delete(i),s&&s.call(i)}}),n.children}return e.__c="__cC"+Jo++,e.__=t,e.Provider=(e.Consumer=function(n,o){return n.children(o)}).contextType=e,e}function Fs(t){return t.children}function rr(t,e){return Ye(Fs,{__P:e,children:t})}I={__e:function(t,e,n,o){for(var r,i,s;e=e.__;)if((r=e.__c)&&(e=r.__v)&&!(1&r.__g)){r.__g|=4;try{if((s=(i=r.constructor)&&i.getDerivedStateFromError)&&r.setState(i.getDerivedStateFromError(t)),r.componentDidCatch&&(r.componentDidCatch(t,o||{}),s=1),s&&8&r.__g)return void(r.__g|=2)}catch(c){t=c}}throw Rt=0,t}},Vo=0,Ls=function(t){return t!=null&&t.constructor===Qe},Nt.prototype.setState=function(t,e){var n=this.__s;n&&n!=this.state||(n=this.__s=be({},this.state)),typeof t=="function"&&(t=t(be({},n),this.props)),t&&(be(n,t),this.__v&&(e&&this.__k.push(e),mn(this)))},Nt.prototype.forceUpdate=function(t){this.__v&&(this.__g|=4,t&&this.__h.push(t),mn(this))},Nt.prototype.render=A,fe=[],Rt=0,Ko=function(t,e){return t.__v.__b-e.__v.__b},Ct=Symbol(),Go=/(PointerCapture)$|Capture$/i,gn=0,hn={},Jo=0;var fr,q,ir,vn=Object.is,tt=0,pr=[],Dt=[],j=I,sr=j.__r,ar=j.diffed,cr=j.__c,lr=j.unmount;function Ne(t){var e=fr++;j.__h&&j.__h(q,e,tt||t),tt=0;var n=q.__H||(q.__H={__:[],__h:[]});return n.__[e]||(n.__[e]={})}function E(t){return tt=1,Sn(gr,t)}function Sn(t,e,n){var o,r=Ne(2);return r.t=t,r.__c||(r.__=[n?n(e):gr(void 0,e),function(i){var s=(r.__N||r.__)[0],c=r.t(s,i);vn(s,c)||(r.__N=[c,r.__[1]],r.__c.setState({}))}],r.__c=q,q.__f||(q.__f=!0,q.shouldComponentUpdate=(o=q.shouldComponentUpdate,function(i,s,c){var u=this.__H;if(!u)return!0;var m=!1,d=this.props!=i;if(u.__.some(function(S){S.__N&&(m=!0,vn(S.__[0],S.__N[0])||(d=!0))}),o){var b=o.call(this,i,s,c);return m?b||d:b}return!m||d}))),r.__}function Y(t,e){var n=Ne(3);!j.__s&&xn(n.__H,e)&&(n.__P=!0,n.__=t,n.u=e,q.__H.__h.push(n))}function J(t,e){var n=Ne(4);!j.__s&&xn(n.__H,e)&&(n.__P=!1,n.__=t,n.u=e,q.__h.push(n))}function Q(t){return tt=5,hr(function(){return{current:t}},[])}function hr(t,e){var n=Ne(7);return xn(n.__H,e)&&(n.__=t(),n.__H=e),n.__}function _u(t,e){return tt=8,hr(function(){return t},e)}function yu(t){var e=q.context[t.__c],n=Ne(9);return n.c=t,e?(n.__==null&&(n.__=!0,e.sub(q)),e.props.value):t.__}function wu(){for(var t=Ne(11),e=q.__v;!t.__;){var n=e.__c||e,o=n.__m||!e.__&&(n.__m=["P0",0]);o&&(t.__=o[0]+"-"+o[1]++),e=e.__}return t.__}function mr(t){for(var e,n=[],o=function(){try{et(e)}catch(r){t?j.__e(r,{__:(e=e.__P)&&e.__v}):(e.__c=function(){throw r},n.push(e))}};e=Dt.shift();)o();Dt=n}function Us(){var t;do for(mr(1);t=pr.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(et),e.__h.some(bn),e.__h=[]}catch(n){e.__h=[],j.__e(n,t.__v)}}while(Dt.length)}j.__k=mr,j.__r=function(t){sr&&sr(t);var e=t.__c,n=e.__H;n&&(q==e?e.__h=[]:(n.__h.some(et),n.__h.some(bn)),n.__h=[],n.__.some(function(o){o.__N&&(o.__=o.__N),o.u=o.__N=void 0})),q=e,fr=0},j.diffed=function(t){ar&&ar(t);var e=t.__c;e&&e.__H&&(e.__H.__h.length&&dr(pr.push(e)),e.__H.__.some(function(n){n.u&&(n.__H=n.u)})),q=null},j.__c=function(t,e){e.some(function(n){try{n.__h.some(et),n.__h=n.__h.filter(function(o){return!o.__||bn(o)})}catch(o){n.__h=[function(){throw o}]}}),cr&&cr(t,e)},j.unmount=function(t){lr&&lr(t);var e,n,o=t.__c;o&&o.__H&&(o.__H.__.some(function(r){try{if(r.__P&&r.__c){if(n===void 0){for(n=t.__;n&&(!n.__c||!n.__c.__P);)n=n.__;n=n&&n.__c}r.__P=n,dr(Dt.push(r))}else et(r)}catch(i){e=i}}),o.__H=void 0,e&&j.__e(e,o.__v))};var ur=typeof requestAnimationFrame=="function";function js(t){var e=function(){clearTimeout(n),ur&&cancelAnimationFrame(o),setTimeout(t)},n=setTimeout(e,35),o=ur&&requestAnimationFrame(e)}function dr(t){t!=1&&ir==j.requestAnimationFrame||((ir=j.requestAnimationFrame)||js)(Us)}function et(t){var e=t.__c;typeof e=="function"&&(t.__c=void 0,e())}function bn(t){t.__c=t.__()}function xn(t,e){return!t||t.length!=e.length||e.some(function(n,o){return!vn(n,t[o])})}function gr(t,e){return typeof e=="function"?e(t):e}f();p();f();p();var zs=Symbol.for("pv"),Hs=0;function a(t,e,n,o,r,i){e||(e={});var s,c,u=e;if("ref"in u&&typeof t!="function")for(c in u={},e)c=="ref"?s=e[c]:u[c]=e[c];var m={type:t,props:u,key:n,ref:s,__k:null,__:null,__b:0,__e:null,__c:null,constructor:zs,__v:--Hs,__i:-1,__u:0};return(r||i)&&(m.__source=r,m.__self=i),I.vnode&&I.vnode(m),m}var qs=t=>["s1","s2","s3"].map(e=>({name:e,is_up:t,is_current:!1}));function pe({servers:t}){let e=(t?.length?t:qs(!t)).slice(0,9),n=e.length>5?3.2:4.4,o=e.map((i,s)=>{let c=s/e.length*2*Math.PI;return{server:i,x:20+12.7*Math.sin(c),y:20-12.7*Math.cos(c)}}),r=o.map(({x:i,y:s},c)=>`${c?"L":"M"}${i.toFixed(1)} ${s.toFixed(1)}`).join("");return a("svg",{class:"logo",viewBox:"0 0 40 40","aria-hidden":"true",children:[a("path",{d:`${r}z`}),o.map(({server:i,x:s,y:c})=>a("g",{"data-server":i.name,children:[a("circle",{class:i.is_up?"up":"down",cx:s,cy:c,r:n}),i.is_current&&a("circle",{class:"current",cx:s,cy:c,r:n+3.2})]},i.name))]})}f();p();f();p();f();p();var _r=t=>t.toLowerCase().replace(/-.*/,"");function yr(t,e,n){let o=[t,...e].map(_r).find(i=>n.includes(i))??"en",r=e.find(i=>_r(i)===o&&/^[a-z]+-([a-z]{2}|\d{3})$/i.test(i));return{language:o,locale:r??o}}f();p();var kn="translation",wr="/translation";async function vr(){try{let t=await caches.match(wr,{cacheName:kn});return t?await t.json():null}catch{return null}}async function br(t){try{t?await(await caches.open(kn)).put(wr,new Response(JSON.stringify(t))):await caches.delete(kn)}catch{}}f();p();var En=new Map;function H(t){try{return localStorage.getItem(`chatty.${t}`)??En.get(t)??""}catch{return En.get(t)??""}}function W(t,e){En.set(t,e);try{localStorage.setItem(`chatty.${t}`,e)}catch{}}function Ws(t){let e=i=>i.find(([s])=>s.test(t))?.[1],n=e([[/Edg/,"Edge"],[/OPR/,"Opera"],[/Firefox|FxiOS/,"Firefox"],[/Chrom|CriOS/,"Chrome"],[/Safari/,"Safari"]]),o=e([[/Android/,"Android"],[/iPhone|iPad/,"iOS"],[/Mac/,l("device-mac")],[/Windows/,"Windows"],[/CrOS/,l("device-chromebook")],[/Linux/,"Linux"]]),r=n??l("device-unknown-browser");return o?l("device-name",{browser:r,system:o}):r}function Sr(t){addEventListener("storage",({key:e})=>{e==="chatty.name"&&!k.name&&t()})}var k={get name(){return H("name")},set name(t){W("name",t)},get device(){return H("device")||W("device",`${Ws(navigator.userAgent)} ${String(Date.now()%1e4)}`),H("device")},get logoutReason(){return H("logout_reason")},set logoutReason(t){W("logout_reason",t)},get passwordSnoozedAt(){return Number(H("password_snoozed_at"))},set passwordSnoozedAt(t){W("password_snoozed_at",String(t))},get renewalSnoozedAt(){return Number(H("renewal_snoozed_at"))},set renewalSnoozedAt(t){W("renewal_snoozed_at",String(t))},get loginHint(){return H("login_hint")},set loginHint(t){W("login_hint",t)},get servers(){return H("servers").split(" ").filter(Boolean)},set servers(t){W("servers",t.join(" "))},get pendingFullName(){return H("pending_full_name")},set pendingFullName(t){W("pending_full_name",t)},get language(){return H("language")},set language(t){W("language",t)},get theme(){let t=H("theme");return t==="light"||t==="dark"?t:"system"},set theme(t){W("theme",t),dispatchEvent(new Event("storage"))},get recentEmoji(){return H("recent_emoji").split(" ").filter(Boolean)},set recentEmoji(t){W("recent_emoji",t.join(" "))},get skinTone(){return Number(H("skin_tone"))},set skinTone(t){W("skin_tone",String(t))},get hasSound(){return H("sound")==="on"},set hasSound(t){W("sound",t?"on":"off")},get hasDisabledNotifications(){return H("quiet")==="yes"},set hasDisabledNotifications(t){W("quiet",t?"yes":"")},get pushOwner(){return H("push_owner")},set pushOwner(t){W("push_owner",t)},get wasAskedToNotify(){return H("asked")==="yes"},set wasAskedToNotify(t){W("asked",t?"yes":"")}};var Tn={de:"Deutsch",en:"English",es:"Espa\xF1ol",fr:"Fran\xE7ais",ja:"\u65E5\u672C\u8A9E"},Vs=5e3,Pn,Mn=0;async function xr(t){let e=Pr(k.language).then(n=>{Mn>0||(Er(n),Pn?.(!1))},()=>{});await Promise.race([e,new Promise(n=>setTimeout(n,Vs))]),Pn=t}async function kr(t){let e=++Mn,n=await Pr(t);e===Mn&&(k.language=t,await Er(n),Pn?.(!0))}function Er(t){return ho(t),document.documentElement.lang=t?.locale??"en",br(t)}async function Pr(t){if(t===gt)return{language:"en",locale:gt,path:"",source:""};let{language:e,locale:n}=yr(t,navigator.languages,Object.keys(Tn)),o=y[e];if(o===void 0)return null;let r=await vr();if(r?.path===o)return{...r,locale:n};try{let i=await fetch(o);if(!i.ok)throw new Error(`${o}: ${String(i.status)}`);return{language:e,locale:n,path:o,source:await i.text()}}catch(i){if(r?.language===e)return r;throw i}}function he(){let[t,e]=E(k.language),[n,o]=E(!1),r=i=>{e(i),o(!1),kr(i).catch(()=>{e(k.language),o(!0)})};return a(A,{children:[a("label",{class:"language",children:[a("small",{children:l("language-label")}),a("select",{"aria-label":l("language-label"),value:t,onChange:i=>r(i.currentTarget.value),children:[a("option",{value:"",children:l("language-automatic")}),Object.entries(Tn).map(([i,s])=>a("option",{value:i,lang:i,children:s},i))]})]}),n&&a("p",{class:"warning",role:"alert",children:l("language-failed")})]})}f();p();function Mr({session:t,request:e,submitLabel:n,onDone:o,children:r}){let[i,s]=E(!1),c=i?t.accountState().status:"idle",u=Q(o);return u.current=o,Y(()=>{c==="done"&&(s(!1),u.current?.())},[c]),a("form",{onSubmit:m=>{m.preventDefault();let d=e();!d||c==="pending"||(s(!0),t.act({account:d}))},children:[r,a("button",{class:"primary","aria-disabled":c==="pending",children:c==="pending"?l("app-please-wait"):n}),typeof c=="object"&&a("p",{class:"warning",role:"alert",children:c.failed})]})}function me({name:t,type:e="text",value:n,set:o,fill:r="off",isFirst:i=!1,isNumeric:s=!1}){let c={value:n,onInput:u=>o(u.currentTarget.value),autocomplete:r,autofocus:i,inputMode:s?"numeric":void 0,autocapitalize:"off",spellcheck:!1};return a("label",{children:[a("small",{children:t}),e==="password"?a("input",{type:"password",...c}):e==="email"?a("input",{type:"email",...c}):a("input",{...c})]})}f();p();f();p();f();p();var ud=2e4,Ks=500,Gs=8e3,Js=100,Tr={forbidden:"files-forbidden",deleted:"files-deleted",invalid:"files-invalid",incomplete:"files-incomplete",no_space:"files-no-space",proxy_limit:"files-proxy-limit"},nt=class extends Error{constructor(n="unavailable"){super(l(Tr[n]??"files-incomplete"));this.code=n}code};function dd(t,e){try{return new nt(JSON.parse(e).code)}catch{return new nt(t===413?"proxy_limit":void 0)}}var Xs=(t,e)=>`${t}/files/${encodeURIComponent(e)}`;async function fd(t,e){let{origins:n,ticket:o,signal:r}=t;for(let i=Ks;;i=Math.min(2*i,Gs)){let s;for(let c of n())try{return r.throwIfAborted(),await e(Xs(c,o()))}catch(u){if(r.throwIfAborted(),!(u instanceof nt))throw u;u.code in Tr&&(s??=u)}if(s)throw s;await Zs(i)}}var Zs=t=>new Promise(e=>setTimeout(e,t)),Le=t=>t instanceof Error?t.message:String(t);function pd(t,e){let n,o=()=>{!t.aborted&&n!==void 0&&e(n),n=void 0};return r=>{n===void 0&&setTimeout(o,Js),n=r}}function Ys(t){t?.scrollIntoView({block:"nearest"})}function ge(){let[t,e]=E(!1),[n,o]=E("");return{run:s=>{t||(e(!0),o(""),s().catch(c=>o(Le(c))).finally(()=>e(!1)))},isRunning:t,alert:n?a("p",{class:"warning",role:"alert",ref:Ys,children:n}):null}}function _e({submit:t,submitLabel:e,children:n}){let{run:o,isRunning:r,alert:i}=ge(),s=Q(null),c=()=>[...s.current?.querySelectorAll("input")??[]].find(m=>!m.value);return J(()=>c()?.focus({preventScroll:!0}),[r]),a("form",{ref:s,onSubmit:m=>{m.preventDefault();let d=c();d?d.focus():o(t)},children:[n,a("button",{class:"primary","aria-disabled":r,children:r?l("app-please-wait"):e}),i]})}var Qs=1e4;async function Ar(t,e={}){let n=l("email-unreachable");for(let o of new Set([location.origin,...k.servers]))try{let r=AbortSignal.timeout(Qs),i=await fetch(`${o}/email/${t}`,{method:"POST",body:JSON.stringify(e),signal:r});if(i.ok)return;let{error:s,message:c}=await i.json();if(n=le({code:s})??c,i.status!==503)break}catch{}throw new Error(n)}function Cr(){let[t,e]=E(""),[n,o]=E(!1),r=()=>Ar("forgot",{name:t.trim()}).then(()=>o(!0));return a(A,{children:[a("h1",{children:l("email-forgot")}),a("p",{role:"status",children:n?l("email-forgot-sent"):l("email-forgot-introduction")}),!n&&a(_e,{submit:r,submitLabel:l("email-forgot-send"),children:a(me,{name:l("email-forgot-name"),value:t,set:e,fill:"username"})})]})}var ea={confirm:{title:"email-confirm-title",action:"email-confirm",done:"email-confirm-done"},unsubscribe:{title:"email-unsubscribe-title",action:"email-unsubscribe",done:"email-unsubscribe-done"}};function An(t){let[,e,n]=/^#(confirm-email|unsubscribe)\/(\w*)/.exec(t)??[];return n===void 0?null:{purpose:e==="unsubscribe"?"unsubscribe":"confirm",secret:n}}function Nr({link:{purpose:t,secret:e},close:n}){let[o,r]=E(!1),{title:i,action:s,done:c}=ea[t],u=()=>Ar(`${t}/${e}`).then(()=>r(!0));return a("main",{class:"login",children:a("div",{class:"login-step",children:[a(pe,{}),a("h1",{children:l(i)}),a("p",{role:"status",children:o&&l(c)}),!o&&a(_e,{submit:u,submitLabel:l(s)}),a("button",{class:o?"primary":"link",onClick:n,children:o?l("email-open-chat"):l("app-cancel")}),a(he,{})]})})}f();p();function Lr(){let t=e=>{!e.isComposing&&e.keyCode!==229||(e.stopPropagation(),!e.isComposing&&(e.key==="Enter"||e.key==="Escape")&&e.preventDefault())};addEventListener("keydown",t,{capture:!0})}f();p();f();p();var Cn=()=>/iPhone|iPad/.test(navigator.userAgent)||navigator.userAgent.includes("Macintosh")&&navigator.maxTouchPoints>1,Nn=()=>matchMedia("(display-mode: standalone)").matches,Rr=()=>isSecureContext&&Cn()&&!Nn();f();p();f();p();var ot=t=>t.trim().replace(/^@/,"").replace(/\s+/g,"-");function Ir(t){let e=t.toLowerCase().replace(/['’]/g,"").match(/[\p{L}\p{N}][\p{L}\p{M}\p{N}]*/gu)??[],n=/\s/.test(t)?e.join("-"):ot(t);return Array.from(n).slice(0,32).join("")}f();p();f();p();var rt=class extends Error{details;constructor({error:e,message:n}){super(le({code:e})??n),this.details=n}},Ln="chatty sso",ta={info:5e3,start:1e4,result:2e4},na=3e4;async function Bt(t,e,n=ta[t]){let o=new Error(l("signin-no-result")),r="serviceWorker"in navigator&&navigator.serviceWorker.controller!==null,i=t!=="info"||r?k.servers:[];for(let s of new Set([location.origin,...i]))try{let c=await fetch(`${s}/sso/${t}`,{signal:AbortSignal.timeout(n),...e&&{method:"POST",body:JSON.stringify(e)}}),u=await c.json();if(c.ok&&!("error"in u))return u;if(c.status===404)continue;if(o=new rt(u),c.status!==503)break}catch{}throw o}var Rn=()=>Bt("info").catch(()=>Bt("info",void 0,na)).catch(()=>null);async function Or(t){if(!(await Rn())?.reachable)return null;let e=t==="renew"?k.loginHint:"",n={return:`${location.origin}/`,...e&&{login_hint:e}},{url:o,login:r}=await Bt("start",n);try{sessionStorage.setItem(Ln,JSON.stringify({purpose:t,login:r,hash:location.hash}))}catch{throw new Error(l("signin-needs-storage"))}return o}function Dr(){if(new URLSearchParams(location.search).get("sso")!=="done")return null;let t=location.hash.slice(1),e={purpose:"login",hash:"",login:""};try{e=JSON.parse(sessionStorage.getItem(Ln)??"null")??e,sessionStorage.removeItem(Ln)}catch{}return history.replaceState(null,"",location.pathname+e.hash),{...e,response:t}}var Br=({login:t,response:e})=>Bt("result",{login:t,response:e});function $t({provider:t,purpose:e,session:n,variant:o="primary"}){let{run:r,isRunning:i,alert:s}=ge(),c=async()=>{let u=await Or(e);if(u===null)throw new Error(l(e==="login"?"signin-down-use-approval":"signin-down",{provider:t}));if(n&&!await n.save())throw new Error(l("signin-needs-storage"));location.assign(u)};return a(A,{children:[a("button",{type:"button",class:o,"aria-disabled":i,onClick:()=>r(c),children:l(e==="link"?"signin-link-to":"signin-with",{provider:t})}),s]})}var it=class extends Error{};function ia(){return a("small",{children:l("login-forgot-password")})}function Ft(t){let{mode:e,name:n="",fullName:o="",reason:r="",provider:i,awaitApproval:s,requestReset:c}=t,[u,m]=E(o||n),[d,b]=E(o?n:null),[S,h]=E(""),[v,N]=E(!1),[T,C]=E({mode:e,text:r}),P=Q(null),R=u.trim().replace(/\s+/g," "),M=d===null?Ir(R):ot(d),V=e==="login"||e==="join"&&d!==null;J(()=>{let O=[...P.current?.querySelectorAll("input")??[]];(O.find(g=>!g.value)??O.at(-1))?.focus()},[e,V]);let Z=O=>{let g=O instanceof Error?O.message:String(O);N(!1),O instanceof it?R===M?(C({mode:"login",text:g}),t.offerLogin()):(C({mode:e,text:l("login-nickname-taken",{nick:M})}),b(M)):C({mode:e,text:g})};return a("form",{onSubmit:O=>{if(O.preventDefault(),M||b(""),!M||v)return;N(!0),C({mode:e,text:""});let g=e==="login"?{password:S}:R===M?{}:{fullName:R};t.signIn({name:M,...g}).catch(Z)},ref:P,children:[a(pe,{}),t.introduction,i?.name&&e!=="none"&&a(A,{children:[a($t,{provider:i.name,purpose:"login"}),a("small",{class:"or",children:l("signin-or")})]}),e==="join"&&a("label",{children:[a("small",{children:l("login-your-name")}),a("input",{value:u,onInput:O=>m(O.currentTarget.value),required:!0,maxLength:64,autocomplete:"name",autocapitalize:"words",spellcheck:!1,enterkeyhint:"go"})]}),e==="join"&&!V&&M&&a("small",{children:[B("login-nickname-preview",{nick:a("bdi",{children:["@",M]})})," ",a("button",{type:"button",class:"link",onClick:()=>b(M),children:l("login-change-nickname")})]}),V&&a("label",{children:[a("small",{children:l("app-nickname")}),a("input",{value:d??M,onInput:O=>b(O.currentTarget.value),required:!0,maxLength:32,autocomplete:e==="login"?"username":"nickname",autocapitalize:"off",spellcheck:!1,enterkeyhint:"go"})]}),e==="login"&&a("label",{children:[a("small",{children:l("app-password")}),a("input",{type:"password",value:S,onInput:O=>h(O.currentTarget.value),required:!0,autocomplete:"current-password",enterkeyhint:"go"})]}),e!=="none"&&a("button",{class:i?.name?"secondary":"primary","aria-disabled":v,children:v?l("login-connecting"):e==="login"?l("app-log-in"):t.joinLabel}),T.mode===e&&T.text&&a("p",{class:"warning",role:"alert",children:T.text}),s&&(e==="login"||i?.name)&&a("button",{type:"button",class:"link",onClick:s,children:l("approving-log-in")}),e==="login"&&(c?a("button",{type:"button",class:"link",onClick:c,children:l("email-forgot")}):a(ia,{})),t.children,a(he,{})]})}var $r=()=>Cn()&&Nn();function Fr({link:t,isInviteOnly:e=!1,chatName:n="chatty",...o}){let[r,i]=E(!!o.name&&!o.fullName||$r()),s=r||e;return a("main",{class:"login",children:a(Ft,{...o,mode:s?"login":"join",joinLabel:l("login-join"),offerLogin:()=>i(!0),introduction:a(A,{children:[a("h1",{children:a("bdi",{children:n})}),a("p",{children:sa(t,!!o.provider?.name)})]}),children:a("small",{children:[!s&&l("login-nothing-needed")," ",e?!o.provider?.name&&l("login-ask-for-invitation"):a("button",{type:"button",class:"link",onClick:()=>i(!s),children:s?l("login-im-new-here"):l("login-i-have-an-account")})]})})})}function sa(t,e){return t&&"message"in t?l("login-to-see-message"):!t&&!e&&$r()?B("login-home-screen",{button:a("b",{children:l("approving-log-in")})}):!t||!("room"in t)?l("login-slogan"):B("login-invited-to-room",{room:a("b",{children:a("bdi",{children:t.room})})})}f();p();var Ur=".composer-mode, .voice-recorder",jr=()=>null;function se(t){jr=t,xe()}function xe(){or(jr(),document.body)}f();p();var aa=1e3;function zr(t){return Promise.race([ca().then(t,()=>{}),new Promise(e=>setTimeout(e,aa))])}async function ca(){let e=await(await fetch("/cluster.json")).json();return k.servers=[...e.pages??[],...e.direct??[]],{isInviteOnly:e.guests==="no",chatName:e.chat,hasEmail:e.email===!0}}f();p();f();p();f();p();f();p();f();p();var Hr=["admin","imported","groups","invitations","rooms","default_rooms","settings","servers","apps","audit"],la=[...Hr,"account","add_people","app_passwords","approve","browse","connection","edit_profile","group","home_screen","invite","invite_to_room","members","notifications","restrictions","room_settings","second_factor","shortcuts","status","switcher","tokens","user_groups","webhooks"],ua=["activity","people","pins","profile","saved","search","thread"],Of=t=>Hr.some(e=>e===t),da=t=>la.find(e=>e===t);function Re({conversation:t,panel:e,dialog:n,viewer:o}){let r=t?"room"in t?`room/${t.room}`:`person/${t.person}`:"",i=new URLSearchParams;e&&i.set(e.kind,e.value),n&&i.set("dialog",n),o&&i.set("viewer",o);let s=i.toString();return`#/${r}${s&&`?${s}`}`}function ie(t){let[,e,n]=/^#\/([^?]*)(.*)$/.exec(t)??[];if(e===void 0)return null;let[,o,r]=/^(room|person)\/([\w-]+)$/.exec(e)??[],i=new URLSearchParams(n),s=ua.find(c=>i.has(c));return{conversation:r===void 0?void 0:o==="room"?{room:r}:{person:r},panel:s&&{kind:s,value:i.get(s)??""},dialog:da(i.get("dialog")),viewer:i.get("viewer")??void 0}}var Ut=({conversation:t,panel:e})=>Re({conversation:t,panel:e}),fa=(t,e)=>t.panel?.kind===e.panel?.kind&&Ut({conversation:t.conversation})===Ut({conversation:e.conversation});function In(){let t=history.state;return t?.index===void 0?null:t}var qr=()=>location.hash!==""&&!ie(location.hash),On=class{#e=[];#r=null;#n=null;#o=!1;#c=!1;#l=!1;start(e,n){let o=()=>{let i=ie(location.hash);this.#r=null,this.#o=!0,i&&e(i)},r=()=>{if(this.#c=!1,!(!ie(location.hash)||this.#i())){for(let i of this.#e.slice(In()?.dialogs??0).reverse())i();o()}};return this.#l=n,addEventListener("popstate",r),o(),()=>{removeEventListener("popstate",r),this.#r=null,qr()||this.clearAddress()}}open(e){location.hash=Re(e)}show(e){this.#r=e,this.#t()}addDialog(e){return this.#e.push(e),this.#t(),()=>{this.#e=this.#e.filter(n=>n!==e),this.#t()}}dismiss(){this.#o=!0}clearAddress(){history.replaceState(history.state,"",location.pathname+location.search),this.#t()}#t(){queueMicrotask(()=>{this.#r&&!this.#c&&!qr()&&this.#s(this.#r)})}#s(e){let[n,o,r]=[Re(e),this.#e.length,In()],i=this.#o;this.#o=!1,!r&&!this.#n&&this.#l&&e.conversation?(this.#f("replaceState",{},this.#d(0)),this.#f("pushState",e,this.#d(o))):r?n===location.hash&&o===r.dialogs?this.#n={route:e,entry:r}:!i&&this.#a(e)?this.#f("pushState",e,this.#d(o)):this.#f("replaceState",e,{...r,dialogs:o}):this.#f("replaceState",e,this.#d(o))}#a(e){if(!this.#n)return!1;let{route:n,entry:o}=this.#n,r=this.#e.length>o.dialogs;return o.dialogs>0?r:!(Ut(n)===o.below)&&(r||!fa(n,e))}#d(e){if(!this.#n)return{index:0,dialogs:e,below:null};let{route:n,entry:o}=this.#n;return{index:o.index+1,dialogs:e,below:o.dialogs>0?o.below:Ut(n)}}#f(e,n,o){history[e](o,"",Re(n)),this.#n={route:n,entry:o}}#i(){let e=In();if(!e||!this.#n)return!1;let n=e.index<this.#n.entry.index,o=this.#e.length;if(this.#n.entry=e,!this.#r)return!1;let r=location.hash===Re(this.#r)&&e.dialogs===o,i=n&&e.index>0&&e.dialogs>0&&e.dialogs>=o;return!r&&!i?!1:(this.#c=i,history.go(n?-1:1),!0)}},jt=new On;f();p();var pa={close:"M6 6l12 12M18 6 6 18",edit:"M4 20l1-4L16 5l3 3L8 19z",plus:"M12 5v14M5 12h14",more:"M5 12h.6M12 12h.6M19 12h.6",search:"M4 11a7 7 0 1 0 14 0 7 7 0 1 0-14 0M16 16l5 5",people:"M6 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M3 20a6.5 6.5 0 0 1 13 0M17 5a3.5 3.5 0 0 1 0 6.5M19 15q2 2 2 5",emoji:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M8.5 14.5q3.5 3.5 7 0M9 9.5v.5M15 9.5v.5",reply:"M9 7 4 12l5 5M4 12h10a6 6 0 0 1 6 6",thread:"M4 5h16v11H10l-4 4v-4H4zM8 9h8M8 12.5h5",copy:"M9 9h11v11H9zM5 15H4V4h11v1",link:"M9 15l6-6M11 7l2-2a4 4 0 0 1 6 6l-2 2M13 17l-2 2a4 4 0 0 1-6-6l2-2",pin:"M9 4h6l-1 6 4 4H6l4-4zM12 14v7",camera:"M4 8h3l2-3h6l2 3h3v11H4zM9 13a3 3 0 1 0 6 0 3 3 0 1 0-6 0",bell:"M6 16V11a6 6 0 0 1 12 0v5l2 2H4zM10 21h4",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4 8.5 8.5 0 1 0 20 14.5z",bookmark:"M7 4h10v17l-5-4-5 4z",check:"M5 12.5l4.5 4.5L19 7.5",unread:"M4 7h9M4 12h16M4 17h16M17 7a1.5 1.5 0 1 0 3 0 1.5 1.5 0 1 0-3 0",urgent:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7.5V13M12 16.2v.3",trash:"M5 7h14M10 7V4h4v3M7 7l1 13h8l1-13",add_person:"M6 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M3 20a6.5 6.5 0 0 1 13 0M19 8v6M16 11h6",hash:"M9 4 7 20M17 4l-2 16M4 9h16M4 15h16",lock:"M6 11h12v9H6zM8 11V8a4 4 0 0 1 8 0v3",star:"M12 3.5l2.6 5.6 6 .7-4.4 4.2 1.1 6-5.3-3-5.3 3 1.1-6-4.4-4.2 6-.7z",archive:"M3 5h18v4H3zM5 9v10h14V9M10 13h4",home:"M4 11l8-7 8 7v9H4z",back:"M15 5l-7 7 7 7",microphone:"M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM6 11a6 6 0 0 0 12 0M12 17v4",muted:"M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM6 11a6 6 0 0 0 12 0M12 17v4M4 4l16 16",headphones:"M4 14v-2a8 8 0 0 1 16 0v2M4 14h3v6H4zM17 14h3v6h-3z",answer:"M5 4h4l2 5-2.5 1.5q1.5 3.5 5 5L15 13l5 2v4l-1 1Q5 19 4 5z",hang_up:"M3 13q9-8 18 0l-2 3-4-2v-2.5q-3-1-6 0V14l-4 2z",video:"M3 7h12v10H3zM15 11l6-3v8l-6-3",screen:"M3 5h18v12H3zM9 21h6M12 14V8M9 11l3-3 3 3",full_screen:"M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5",up:"M6 15l6-6 6 6",down:"M6 9l6 6 6-6",stop:"M6 6h12v12H6z",play:"M8 5l11 7-11 7z",pause:"M8 5v14M16 5v14",format:"M3 18 8 6l5 12M5 14h6M21 12v6M15 15a3 3 0 1 0 6 0 3 3 0 1 0-6 0",bold:"M7 12h7a3.5 3.5 0 0 1 0 7H7V5h6a3.5 3.5 0 0 1 0 7",italic:"M10 5h8M6 19h8M14 5l-4 14",strikethrough:"M4 12h16M16.5 7C15 4 7.5 4 7.5 8.5M7.5 17c1.5 3 9 3 9-1.5",code:"M8 7l-5 5 5 5M16 7l5 5-5 5",code_block:"M3 4h18v16H3zM10 9l-3 3 3 3M14 9l3 3-3 3",quote:"M5 5v14M10 7h10M10 12h10M10 17h6",list:"M4 7h.6M4 12h.6M4 17h.6M9 7h11M9 12h11M9 17h11",numbered_list:"M4 6l2-1v5M4 14h3l-3 5h3M11 7h9M11 12h9M11 17h9",table:"M4 5h16v14H4zM4 10h16M4 14.5h16M11 5v14",language:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0h18M12 3q-8 9 0 18 8-9 0-18",file:"M6 3h8l4 4v14H6zM14 3v4h4",image:"M4 5h16v14H4zM4 16l5-5 8 8M15.5 9.5h.1",settings:"M4 7h3M12 7h8M4 17h8M17 17h3M7 7a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0M12 17a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0",server:"M4 4h16v6H4zM4 14h16v6H4zM7.5 7h.1M7.5 17h.1",calendar:"M4 6h16v14H4zM4 10h16M8 4v4M16 4v4",forward:"M14 5l7 6-7 6v-4q-7-1-11 5 1-9 11-9z",flag:"M5 21V4h13l-3 4.5 3 4.5H5",poll:"M6 20v-9M12 20V4M18 20v-6",clock:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7v5l3 2"},Dn=({name:t})=>a(ha,{path:pa[t]});function ha({path:t}){return a("svg",{class:"icon",viewBox:"0 0 24 24","aria-hidden":"true",children:a("path",{d:t})})}function Hf({icon:t,label:e,opensDialog:n,keepsFocus:o,isPressed:r,onClick:i}){return a("button",{type:"button",class:"icon-button","aria-label":e,title:e,"aria-haspopup":n?"dialog":void 0,"aria-pressed":r,onMouseDown:s=>o&&s.preventDefault(),onClick:s=>i(s.currentTarget),children:a(Dn,{name:t})})}function zt({name:t,variant:e,beside:n,role:o,isHome:r=!1,onClose:i,children:s}){let c=Q(null),u=Q(!1),m=Q(i);return m.current=i,J(()=>r?void 0:jt.addDialog(()=>m.current()),[r]),J(()=>{let d=c.current;if(!d)return;d.showModal(),e==="card"&&d.focus(),n&&ma(d,n);let b=new ResizeObserver(()=>ga(d));return b.observe(d),()=>{b.disconnect(),d.close();let{activeElement:S}=document;S instanceof HTMLTextAreaElement&&(S.blur(),S.focus())}},[]),J(()=>{document.activeElement===document.body&&c.current?.focus()}),a("dialog",{ref:c,class:`dialog ${e}`,role:o,"aria-label":t,tabIndex:-1,onCancel:d=>{d.target===d.currentTarget&&(d.preventDefault(),i())},onClose:d=>d.currentTarget.isConnected&&i(),onPointerDown:d=>u.current=d.target===d.currentTarget,onClick:d=>u.current&&d.target===d.currentTarget&&i(),children:[a("div",{class:"dialog-body",children:s}),a("button",{type:"button",class:"close","aria-label":l("app-close"),onClick:i,children:a(Dn,{name:"close"})})]})}var Ie=8;function ma(t,e){let{width:n,height:o}=t.getBoundingClientRect(),r=e.bottom+6,i=r+o+Ie<innerHeight?r:Math.max(Ie,e.top-o-6),s=Math.max(Ie,Math.min(e.left,innerWidth-n-Ie));t.style.setProperty("--top",`${String(i)}px`),t.style.setProperty("--left",`${String(s)}px`)}function ga(t){let{top:e,bottom:n}=t.getBoundingClientRect(),o=n+Ie-innerHeight;o>0&&t.style.setProperty("--top",`${String(Math.max(Ie,e-o))}px`)}function Bn({nick:t,full_name:e}){return a("b",{children:a("bdi",{children:e?`${e} (@${t})`:t})})}function ip({session:t,offer:e,me:n}){let o=()=>t.act({account:"dismiss_identity_offer"}),r=en([l("imported-public-rooms",{count:e.public_rooms}),l("imported-private-rooms",{count:e.private_rooms})]),i=a("b",{children:a("bdi",{children:["@",n]})});return a(zt,{name:l("claim-title"),variant:"centered",onClose:o,children:[a("h2",{tabIndex:-1,autofocus:!0,children:l("claim-title")}),a(Mr,{session:t,request:()=>"claim_identity",submitLabel:l("claim-confirm"),onDone:o,children:[a("p",{children:B("claim-for",{name:a(Bn,{...e})})}),a("p",{children:B("claim-effect",{account:i,rooms:r})})]}),a("button",{type:"button",class:"secondary",onClick:o,children:l("login-not-now")}),a("small",{children:l("claim-later")})]})}var $n={status:"valid",chat:null,creator:null,room:null,admits_newcomers:!0},_a=3e3;async function ya(t){try{let e={authorization:`Bearer ${t}`},n=await fetch("/invitation.json",{headers:e});return n.ok?await n.json():$n}catch{return $n}}function Wr({link:t,isInviteOnly:e,...n}){let o="own"in t,r=o?t.own:t.join,[i,s]=E(),[c,u]=E(!!n.name&&!n.fullName);Y(()=>{ya(r).then(s);let v=setTimeout(()=>s(N=>N??$n),_a);return()=>clearTimeout(v)},[r]);let m=i?.status==="valid"?i:void 0,d=m!==void 0&&(m.admits_newcomers||!e),b=c||m!==void 0&&!d;if(Y(()=>{m?.chat&&(document.title=m.chat)},[m]),!i)return a("p",{class:"waiting",children:l("app-loading")});let S=m?.identity,h=a(A,{children:[a(va,{preview:i,isOwners:o}),S&&a("p",{children:B("claim-for",{name:a(Bn,{...S})})}),m&&!d&&a("p",{children:S?l("claim-admitted"):l("login-members-only")})]});return a("main",{class:"login invitation",children:a(Ft,{...n,...S&&!n.name&&{name:S.nick,fullName:S.full_name},mode:b?"login":d?"join":"none",joinLabel:o?l("login-become-the-owner"):l("login-join"),offerLogin:()=>u(!0),introduction:h,children:[(d||!b)&&a("button",{type:"button",class:"secondary",onClick:()=>u(!b),children:b?l("login-im-new-here"):l("login-existing-account")}),m&&b&&a("small",{children:l("login-no-password-hint")}),!m&&!e&&a("button",{type:"button",class:"link",onClick:()=>location.replace("#"),children:l("login-continue-without-this-link")})]})})}var wa={expired:{link:"login-link-expired",invitation:"login-invitation-expired"},used_up:{link:"login-link-used-up",invitation:"login-invitation-used-up"},revoked:{link:"login-link-revoked",invitation:"login-invitation-revoked"},unknown:{link:"login-link-unknown",invitation:"login-invitation-unknown"}};function va({preview:t,isOwners:e}){if(t.status!=="valid")return a(A,{children:[a("h1",{children:l(wa[t.status][e?"link":"invitation"])}),a("p",{children:[t.status==="unknown"&&l("login-check-link")," ",e?B("login-new-owner-link",{command:a("code",{children:"chatty-server owner"})}):l("login-ask-sender")]})]});let{chat:n,creator:o,room:r}=t;return a(A,{children:[a("h1",{children:a("bdi",{children:n??(e?l("login-set-up-your-chat"):"chatty")})}),e?a("p",{children:l("login-owner-introduction")}):a("p",{children:ba(o,r)})]})}function ba(t,e){let n=o=>a("b",{children:a("bdi",{children:o})});return t===null?e===null?l("login-invited"):B("login-invited-room",{room:n(e)}):e===null?B("login-invited-by",{creator:n(t)}):B("login-invited-by-room",{creator:n(t),room:n(e)})}f();p();function Fn(t,e){if(Object.is(t,e))return!0;if(typeof t!="object"||typeof e!="object"||t===null||e===null)return!1;let n=Object.keys(t);return n.length===Object.keys(e).length&&n.every(o=>Fn(t[o],e[o]))}f();p();function Oe(t){if(ie(t))return null;if(t.startsWith("#message/"))return{message:t.slice(1)};if(t.startsWith("#call/"))return{call:t.slice(6)};let[,e]=/^#person\/([\w-]+)$/.exec(t)??[];if(e!==void 0)return{person:e};let[,n,o]=/^#(join|own)\/(\w+)$/.exec(t)??[];if(o!==void 0)return n==="own"?{own:o}:{join:o};try{let r=decodeURIComponent(t.slice(1));return r?{room:r}:null}catch{return null}}var Un=t=>t!==null&&("join"in t||"own"in t),Vr=t=>`${location.origin}/#${encodeURIComponent(t)}`,Kr=t=>`${location.origin}/#person/${t}`,Gr=t=>`${location.origin}/#${t}`;function Sp(t,e){if(t.ctrlKey||t.metaKey||t.shiftKey||t.altKey)return null;let n=t.target instanceof Element?t.target.closest("a"):null,o=n?.pathname==="/"&&e(n.origin)?Oe(n.hash):null;return o&&"message"in o?o.message:null}function xp(t){let e=/\w+\/\w+$/.exec(t[0]??"")?.[0];if(e===void 0)return;let n=r=>r.startsWith("https://"),o=`${location.origin}/#${e}`;return[o,...t].find(n)??o}f();p();var Jr=()=>new Intl.DateTimeFormat().resolvedOptions().timeZone;function Mp(t,e){let n=new Intl.DateTimeFormat("en-GB",{timeZone:t,timeZoneName:"longOffset"}),o=s=>{let[,c="",u=0,m=0]=/GMT([+-])(\d+):(\d+)/.exec(n.format(s))??[];return(c==="-"?-1:1)*(Number(u)*60+Number(m))},r=e-e%6e4,i=[[0,o(r)]];for(let s=0;s<105;s++){let[c,u]=[r+s*6048e5,r+(s+1)*6048e5],m=o(u);if(m!==i.at(-1)?.[1]){for(;u-c>6e4;){let d=c+Math.floor((u-c)/6e4/2)*6e4;o(d)===m?u=d:c=d}i.push([u,m])}}return i.slice(0,16)}f();p();f();p();f();p();function Zr(t,e){let n=`${t.tag} ${String(t.data.time_ms)}`;return{...t,tag:n,data:{...t.data,round:e},requireInteraction:!0,silent:!1}}var Yr=t=>t.split(" ")[0];async function Qr(t,e,n){let o=await t.getNotifications({tag:n.tag}).catch(()=>[]),r=o.at(-1),i=r?.data,s=n.data.time_ms-(i?.time_ms??-1)||(n.data.round??0)-(i?.round??0),c=s>0,u={renotify:c,silent:n.silent===!0||!c},m=r&&s<0?r:void 0,d=m&&{body:m.body,data:m.data};for(let b of o)b.close();await t.showNotification(m?.title??e,{...n,...u,...d})}var Xr="notification target",Sa="/notification-target";async function Np(){try{let t=await caches.match(Sa,{cacheName:Xr});if(t===void 0)return;let e=await t.json();return await caches.delete(Xr),e.until_ms>Date.now()?e:void 0}catch{return}}f();p();var Op=({conversations:t,activity:e})=>Math.max(e?.unread??0,t.reduce((n,o)=>n+o.mentions,0)),ei=t=>t<100?String(t):"99+";f();p();function De(t){return"room"in t?`#${t.room}`:`@${t.person}`}var Be=t=>t.show({count:0,last:null}).connection;function ke(t,e,n){return new Promise(o=>{let r=t.onChange(()=>e()&&i()),i=()=>{r(),o()};n!==void 0&&setTimeout(i,n),e()&&i()})}var xa=2e3,ka=200;function Jp(t,e,n){document.title=`${t?`(${ei(t)}) `:""}${e?`${e} \xB7 `:""}${n??"chatty"}`;let o=document.querySelector('link[rel="icon"]'),r=t?"/icon-calls.svg":"/icon.svg";o&&o.getAttribute("href")!==r&&o.setAttribute("href",r),"setAppBadge"in navigator&&navigator.setAppBadge(t).catch(()=>{})}var Xp=()=>"Notification"in window&&Notification.permission!=="denied",Ht=()=>"Notification"in window&&Notification.permission==="granted"&&!k.hasDisabledNotifications,Zp=()=>!k.wasAskedToNotify&&(Rr()||"Notification"in window&&Notification.permission==="default");async function Yp(){return k.wasAskedToNotify=!0,"Notification"in window&&await Notification.requestPermission()==="granted"}var st=new Map,Ea=({link:t,conversation:e})=>t===null?{open:e}:{open_message:t};function Qp(t,e){let{conversation:n,is_urgent:o}=t,r=Ht(),i=performance.now();for(let[h,v]of st)i-v>=xa&&st.delete(h);let s=De(n);if(!r&&!k.hasSound||!o&&st.has(s)||(k.hasSound&&(o||st.size===0)&&Pa(),st.set(s,i),!r))return;let c="room"in n?l("push-title",{author:t.author,room:t.name}):t.author,u=o?l("push-urgent",{title:c}):c,m=t.link===null?{link:"room"in n?Vr(t.roomName??t.name):Kr(n.person)}:{link:Gr(t.link),message:t.link},d={body:t.text.slice(0,ka),tag:s,icon:"/icon-192.png",data:{go:n,...m,time_ms:t.time_ms}},b=o?Zr(d,t.round):d,S=async()=>Qr(await navigator.serviceWorker.ready,u,b);if("serviceWorker"in navigator&&navigator.serviceWorker.controller){S();return}try{let h={...b,renotify:!0},v=new Notification(u,h);v.onclick=()=>{window.focus(),v.close(),e(Ea(t))}}catch{S()}}function eh(t){!Ht()||!("serviceWorker"in navigator)||navigator.serviceWorker.ready.then(e=>e.getNotifications()).then(e=>e.filter(({tag:n})=>Yr(n)===De(t))).then(e=>e.forEach(n=>n.close()))}var ae;function Pa(){ae?.state==="suspended"&&(ae.close(),ae=void 0),ae??=new AudioContext,ae.resume();for(let[t,e]of[587,880].entries()){let n=ae.currentTime+t*.09,o=ae.createOscillator(),r=ae.createGain();o.frequency.value=e,r.gain.setValueAtTime(1e-4,n),r.gain.exponentialRampToValueAtTime(.12,n+.01),r.gain.exponentialRampToValueAtTime(1e-4,n+.22),o.connect(r).connect(ae.destination),o.start(n),o.stop(n+.25)}}var Ma=2e3,ni=()=>"serviceWorker"in navigator&&"PushManager"in window,ti=t=>Array.from(new Uint8Array(t??new ArrayBuffer(0)),e=>e.toString(16).padStart(2,"0")).join(""),Ta=t=>Uint8Array.from(t.match(/../g)??[],e=>parseInt(e,16));async function sh(t){if(!ni())return!0;try{let{pushManager:e}=await navigator.serviceWorker.ready;return await navigator.locks.request("chatty push",()=>Ht()?Aa(t,e):jn(t,e)),!0}catch{return!1}}async function Aa(t,e){let{key:n,account:o}=t.show({count:0,last:null}).push;if(n===null||o===null)return;let r=`${o} ${n}`;k.pushOwner!==r&&await jn(t,e),k.pushOwner=r;let i=await e.subscribe({userVisibleOnly:!0,applicationServerKey:Ta(n)}),[s,c]=[ti(i.getKey("p256dh")),ti(i.getKey("auth"))];t.act({subscribe_push:[i.endpoint,s,c]})}async function jn(t,e){let n=await e.getSubscription();n!==null&&(t.act({unsubscribe_push:n.endpoint}),await n.unsubscribe())}async function oi(t){if(!ni())return;let e=async()=>{let n=await navigator.serviceWorker.getRegistration();if(n){for(let o of await n.getNotifications())o.close();await jn(t,n.pushManager)}};await Promise.race([e().catch(()=>{}),new Promise(n=>setTimeout(n,Ma))])}f();p();var Ca=3*864e5;function zn(){"storage"in navigator&&navigator.storage.persist().catch(()=>{})}function ph({isOwner:t,onAccept:e}){let[n,o]=E(()=>Date.now()-k.passwordSnoozedAt<Ca);return Y(zn,[]),n?null:a("section",{class:"banner","aria-label":l("login-password-reminder"),children:[a("p",{role:"status",children:t?l("login-reminder-owner"):l("login-reminder")}),a("button",{class:"primary",onClick:e,children:l("app-set-a-password")}),a("button",{class:"subtle",onClick:()=>{k.passwordSnoozedAt=Date.now(),o(!0)},children:l("login-not-now")})]})}f();p();var Na="0123456789abcdefghjkmnpqrstvwxyz",La=32;function Hn(t){let e=/^#reset\/(.*)$/.exec(t)?.[1]?.toLowerCase();if(e===void 0)return null;let n=Array.from(e,c=>Na.indexOf(c)),o=n.map(c=>c.toString(2).padStart(5,"0")).join(""),[r=0,...i]=(o.match(/.{8}/g)??[]).map(c=>parseInt(c,2)),s=!n.includes(-1)&&i.length===r+La;return{secret:e,name:s?new TextDecoder().decode(new Uint8Array(i.slice(0,r))):null}}function ri({name:t,current:e,reset:n,cancel:o}){let[r,i]=E(""),[s,c]=E(""),[u,m]=E(!1),[d,b]=E(""),S=Q(null);return J(()=>S.current?.focus(),[]),a("main",{class:"login",children:a("form",{onSubmit:v=>{if(v.preventDefault(),!u){if(r!==s){b(l("reset-mismatch"));return}m(!0),b(""),n(r,b).catch(N=>{b(N instanceof Error?N.message:String(N)),m(!1)})}},children:[a(pe,{}),a("h1",{children:l("reset-title")}),t===null?a("p",{role:"alert",children:l("reset-incomplete")}):a(A,{children:[a("p",{children:B("reset-choose",{name:a("b",{children:a("bdi",{children:t})})})}),e!==""&&e.toLowerCase()!==t.toLowerCase()&&a("p",{class:"warning",children:B("reset-logs-out",{name:a("bdi",{children:e})})}),a("input",{type:"text",value:t,autocomplete:"username",hidden:!0,readOnly:!0}),a("label",{children:[a("small",{children:l("app-new-password")}),a("input",{type:"password",ref:S,value:r,onInput:v=>i(v.currentTarget.value),required:!0,autocomplete:"new-password"})]}),a("label",{children:[a("small",{children:l("reset-repeat-the-password")}),a("input",{type:"password",value:s,onInput:v=>c(v.currentTarget.value),required:!0,autocomplete:"new-password",enterkeyhint:"go"})]}),a("button",{class:"primary","aria-disabled":u,children:u?l("reset-saving"):l("reset-set-password")})]}),d&&a("p",{class:"warning",role:"alert",children:d}),a("button",{type:"button",class:"link",onClick:o,children:l("app-cancel")}),a(he,{})]})})}f();p();f();p();function Ra({title:t,action:e,children:n,onConfirm:o,onClose:r}){return rr(a(zt,{name:t,variant:"centered confirm",role:"alertdialog",onClose:r,children:[a("h2",{children:t}),a("p",{children:n}),a("div",{class:"dialog-buttons",children:[a("button",{type:"button",class:"secondary",autofocus:!0,onClick:r,children:l("app-cancel")}),a("button",{type:"button",class:"primary danger",onClick:i=>{i.detail>1||(r(),o())},children:e})]})]}),document.body)}function ii({label:t,variant:e="warning",...n}){let[o,r]=E(!1);return a(A,{children:[a("button",{type:"button",class:e,"aria-haspopup":"dialog",onClick:()=>r(!0),children:t??`${n.action}\u2026`}),o&&a(Ra,{...n,onClose:()=>r(!1)})]})}f();p();f();p();f();p();var at=class extends Error{refusal;constructor(e,n){super(e),this.refusal=n}},ct=t=>t instanceof at?t.refusal:null;function si(t){let{status:e,security:n}=t.accountState();if(typeof e=="object")return new at(e.failed,n.refusal);let o=Be(t);return o!=="connected"&&"closed"in o?new at(o.closed,null):null}async function $e(t){let e=()=>t.accountState().status!=="pending"&&Be(t)==="connected";await ke(t,()=>si(t)!==null||e());let n=si(t);if(n)throw n}var Oh=t=>e=>(t.act({account:{security:e}}),$e(t)),qt=()=>Array.from(crypto.getRandomValues(new Uint8Array(32)),t=>t.toString(16).padStart(2,"0")).join("");function lt({known:t,change:e,submitLabel:n,send:o,children:r}){let[i,s]=E(t.name??""),[c,u]=E(t.password??""),[m,d]=E(t.needsCode?"":null),b=typeof e=="object"&&"enrol"in e;return a(_e,{submit:async()=>{let h={name:ot(i),password:c,code:m?.trim()??"",change:e??null};try{await o({log_in:h})}catch(v){if(ct(v)!=="code_required"||m!==null)throw v;d("")}},submitLabel:n,children:[r,t.name===void 0?a(me,{name:l("app-nickname"),value:i,set:s,fill:"username"}):a("input",{type:"text",value:i,autocomplete:"username",hidden:!0,readOnly:!0}),t.password===void 0&&a(me,{name:l("app-password"),type:"password",value:c,set:u,fill:"current-password"}),m!==null&&a(me,{name:l(b?"factor-old-code":"factor-code"),value:m,set:d,fill:"one-time-code"})]})}f();p();var Ia=4;function ai({text:t,label:e}){let[n,o]=E([]);if(Y(()=>{import("./part-dist-NREGW4UR.js").then(({encode:i})=>o(i(t,{border:Ia}).data)).catch(()=>o(null))},[t]),!n)return null;let r=n.flatMap((i,s)=>i.map((c,u)=>c?`M${String([u,s])}h1v1h-1z`:""));return a("svg",{class:"qr-code",role:"img","aria-label":e,viewBox:[0,0,n.length,n.length].join(" "),children:a("path",{d:r.join("")})})}function ci({session:t,known:e,send:n}){let[o]=E(qt),[r,i]=E(null),[s,c]=E(!1),[u,m]=E("");return J(()=>{t.act({account:{security:{prepare_factor:{seed:o,name:e.name??k.name}}}}),i(t.accountState().security.new_factor),t.act({account:{security:"forget_secrets"}})},[]),r?s?a(A,{children:[a("p",{children:l("factor-scan")}),a(ai,{text:r.uri,label:l("factor-qr-code")}),a("code",{class:"factor-key",children:r.key.replace(/.{4}(?=.)/g,"$& ")}),a("a",{href:r.uri,children:l("factor-open-app")}),a(lt,{known:e,send:n,change:{enrol:{seed:o,code:u}},submitLabel:l("factor-turn-on"),children:a(me,{name:l("factor-new-code"),value:u,set:m,fill:"one-time-code",isNumeric:!0})}),a("small",{children:l("factor-logs-out")})]}):a(Oa,{codes:r.recovery_codes,onSaved:()=>c(!0)}):null}function Oa({codes:t,onSaved:e}){let[n,o]=E(!1),{run:r,alert:i}=ge(),s=`${t.join(`
`)}
`,c=async()=>{await navigator.clipboard.writeText(s),o(!0)};return a(A,{children:[a("p",{children:l("factor-save-codes")}),a("ul",{class:"recovery-codes",children:t.map(u=>a("li",{children:a("code",{children:u})},u))}),a("div",{class:"button-row",children:[a("button",{class:"secondary","aria-live":"polite",onClick:()=>r(c),children:n?l("inviting-copied"):l("security-copy")}),a("a",{class:"secondary",download:"chatty-recovery-codes.txt",href:`data:text/plain,${encodeURIComponent(s)}`,children:l("factor-download")})]}),i,a("button",{class:"primary",onClick:e,children:l("factor-codes-saved")})]})}var Da=3e4;function li(t){let{step:e,session:n,cancel:o,leave:r}=t,[,i]=Sn(s=>s+1,0);return J(()=>n?.onChange(()=>i(void 0)),[n]),a("main",{class:"login security",children:a("div",{class:"login-step",children:[a(pe,{}),a(Ba,{...t}),r?a(ii,{label:l("account-log-out-browser-button"),variant:"link",title:l("account-log-out-browser"),action:l("app-log-out"),onConfirm:r,children:l("signin-log-out-warning")}):a("button",{class:e.kind==="failed"?"primary":"link",onClick:o,children:e.kind==="failed"||e.kind==="forgot"?l("signin-back"):l("app-cancel")}),a(he,{})]})})}function Ba(t){let{step:e,session:n,send:o}=t;switch(e.kind){case"code":return a(A,{children:[a("h1",{children:l("factor-title")}),a("p",{children:l("factor-code-introduction")}),a(lt,{known:{...e.known,needsCode:!0},submitLabel:l("app-log-in"),send:o}),a("small",{children:l("factor-lost")})]});case"enrol":return a(A,{children:[a("h1",{children:l("factor-title")}),a("p",{children:l("factor-required")}),n&&a(ci,{session:n,send:o,known:e.known}),t.leave&&a("button",{class:"link",onClick:t.cancel,children:l("factor-done-elsewhere")})]});case"first_login":return a($a,{...t,...e.confirmation});case"link":return a(di,{...t,...e.confirmation});case"approval":return a(Fa,{...t});case"forgot":return a(Cr,{});case"expired":return a(Ua,{...t});case"failed":return a(A,{children:[a("h1",{children:l("signin-failed")}),a("p",{class:"warning",role:"alert",children:e.reason}),e.details&&a("details",{children:[a("summary",{children:l("signin-details")}),a("small",{lang:"en",children:e.details})]})]})}}var ui=(t,e,n)=>()=>t({provider_log_in:{proof:e,account:n}});function $a(t){let{session:e,provider:n,proof:o,name:r,send:i}=t,[s,c]=E(!1);return a(A,{children:[s?a(di,{...t}):a(A,{children:[a("h1",{children:B("signin-welcome",{name:a("bdi",{children:r})})}),a("p",{children:l("signin-first-login",{provider:n})}),e?.accountState().is_guest&&a("p",{class:"warning",children:l("account-switch-warning")}),a(_e,{submitLabel:l("signin-create"),submit:ui(i,o,"create")})]}),a("button",{class:"secondary",onClick:()=>c(!s),children:s?l("login-im-new-here"):l("login-existing-account")})]})}function di({step:t,session:e,provider:n,proof:o,name:r,send:i}){let[s]=E(()=>e?.accountState()),c=t.kind==="link"?s?.security.status:void 0;return a(A,{children:[a("h1",{children:l("signin-link-to",{provider:n})}),a("p",{children:l("signin-link-effect",{provider:n,name:r})}),s?.is_guest||c?.has_password===!1?a(_e,{submitLabel:l("signin-link-this"),submit:ui(i,o,"link_guest")}):a(A,{children:[a(lt,{known:{name:c?.name,needsCode:c?.has_second_factor},change:{link_provider:o},submitLabel:l("signin-link"),send:i}),t.kind!=="link"&&a("small",{children:l("signin-link-elsewhere")})]})]})}function Fa({session:t,send:e}){let{run:n,alert:o}=ge(),r=()=>n(()=>e({await_approval:qt()}));return Y(r,[]),a(A,{children:[a("h1",{children:l("approving-log-in")}),a("p",{children:B("approving-instructions",{menu:a("b",{children:l("account-my-account")}),button:a("b",{children:l("approving-title")})})}),o?a(A,{children:[o,a("button",{class:"primary",onClick:r,children:l("approving-new-code")})]}):a(A,{children:[a("code",{class:"approval-code",role:"status",children:t?.accountState().security.approval_code}),a("small",{children:l("approving-waiting")})]})]})}function Ua({provider:t,resume:e}){return Y(()=>{let n,o=()=>{n??=e().catch(()=>n=void 0)},r=setInterval(o,Da);return addEventListener("focus",o),()=>{clearInterval(r),removeEventListener("focus",o)}},[]),a(A,{children:[a("h1",{children:l("signin-expired")}),a("p",{children:l("signin-expired-introduction")}),a($t,{provider:t,purpose:"renew"})]})}var Jn=5e3,ja=3e4,fi=Dr(),pi=location.search==="?login=approval";pi&&history.replaceState(null,"",location.pathname+location.hash);var qn=An(location.hash),Wt,$,Ee=!1,ee=null,ut=null,Wn=!1,hi,mi=!1,za,Fe=Hn(location.hash),Vn=!1;async function Xn(){Wt=await import("./part-app-JZLB225U.js"),Jr()}function gi(){mo(Promise.all([Xn(),un()]))}async function ft(t,e){let n={...t,device:k.device,link:ie(location.hash)?"":location.hash.slice(1),checks_name:!0,servers:k.servers};return Vn=!1,$?(await $.signIn(n),$):($=await Tt.open(n,void 0,e),k.servers=$.origins(),ee&&xe(),$.onLoginRequired((o,r)=>{if(r==="deleted"&&$){k.logoutReason=`${o.charAt(0).toUpperCase()}${o.slice(1)}.`,Vt($);return}if(Vn=r==="name_taken",r==="locked"&&(k.logoutReason=o),Fe||ee&&(ee.kind!=="expired"||r==="expired"))return;let i=$?.accountState().security.status?.name;r==="expired"?ce({kind:"expired"},!0):r==="factor_required"?ce({kind:"enrol",known:{name:i}},!0):Yn(k.logoutReason||o)}),$)}async function Ha(){let t={isShown:!1},e=await ft({name:k.name},async n=>{$=n,await Xn(),t.isShown=qa(n.show({count:0,last:null}).active?.id),t.isShown&&Gn(n)});t.isShown||Gn(e)}function qa(t){let e=ie(location.hash)?.conversation;return e?Fn(e,t):Oe(location.hash)===null}async function Wa({fullName:t="",...e}){k.pendingFullName=t;let n=await ft(e),o=$e(n).catch(r=>{if(!_i(r,e))throw Vn?new it(Le(r)):r});await Promise.race([o,new Promise(r=>setTimeout(r,Jn))]),ee||Zn(n,e.name)}async function Kn(t){let e=ee,n=await ft(t);await $e(n),ee===e&&(k.pendingFullName="",Zn(n,n.show({count:0,last:null}).me))}function _i(t,e){let n=ct(t);return n!=="code_required"&&n!=="factor_required"?!1:(ce({kind:n==="code_required"?"code":"enrol",known:e}),!0)}function ce(t,e=!1){ee=t,Ee=!1,yi();let n=$;se(()=>a(li,{step:t,session:$,provider:ut?.name??l("signin-provider"),send:o=>Kn({login:o}),resume:()=>Kn({}),cancel:()=>location.reload(),leave:e&&n?()=>{Vt(n)}:void 0},t))}function yi(){ut||Rn().then(t=>{ut??=t,t?.name&&xe()})}async function Va(t){let{purpose:e}=t;se(()=>a("p",{class:"waiting",children:l("login-connecting")}));let n=await Br(t);if(k.loginHint=n.hint??"",e==="link"){let i=await ft({name:k.name});await $e(i),i.act({account:"load_account"}),await ke(i,()=>i.accountState().security.status!==null,Jn),ce({kind:"link",confirmation:n});return}let o=e==="login"?"existing":"current",r={login:{provider_log_in:{proof:n.proof,account:o}}};await Kn(r).catch(i=>{if(ct(i)!=="no_account"||e!=="login")throw i;ce({kind:"first_login",confirmation:n})})}function Ka(t){ce({kind:"failed",reason:Le(t),details:t instanceof rt?t.details:""})}function Zn(t,e){k.name=e,k.logoutReason="",zn(),Gn(t)}function Ga({secret:t,name:e}){let n=async(o,r)=>{let i=await ft({name:e??"",password:o,reset:t}),s=setInterval(()=>{let c=Be(i);c!=="connected"&&"connecting"in c&&r(l("app-still-trying"))},Jn);try{await $e(i)}catch(c){if(!_i(c,{name:e??"",password:o}))throw c}finally{clearInterval(s)}Fe=null,k.pendingFullName="",dt(),ee||Zn(i,e??"")};se(()=>a(ri,{name:e,reset:n,cancel:wi,current:k.name}))}function wi(){dt(),location.reload()}function Gn(t){Ee=!1,ee=null;let e=Oe(location.hash);vi(t,e),Un(e)?ke(t,()=>Be(t)==="connected").then(dt):(dt(),e&&bi(t,e))}function vi(t,e){let n=e!==null&&"own"in e;Wt||Xn().then(xe,Si),se(()=>Wt&&a(Wt.App,{session:t,leave:()=>{Vt(t)},isNewOwner:n}))}async function Vt(t){await oi(t),await t.forget(),k.name="",k.pendingFullName="",k.passwordSnoozedAt=0,k.loginHint="",se(()=>null),location.reload()}async function Yn(t=""){Ee=!0,ee=null,yi(),await(za??=zr(e=>{({isInviteOnly:Wn,chatName:hi,hasEmail:mi}=e),xe()})),Ja(t)}function Ja(t){if(!Ee)return;let{hash:e}=location,n=Oe(e),o={reason:t,signIn:Wa,awaitApproval:()=>ce({kind:"approval"}),requestReset:mi?()=>ce({kind:"forgot"}):void 0,name:k.name,fullName:k.name&&k.pendingFullName};se(()=>Un(n)?a(Wr,{link:n,provider:ut,isInviteOnly:Wn,...o},e):a(Fr,{link:n,provider:ut,isInviteOnly:Wn,chatName:hi,...o},e))}function dt(){let t=Oe(location.hash);return ie(location.hash)||jt.clearAddress(),t}async function bi(t,e){let n=()=>t.show({count:0,last:null});if("person"in e){let o=De(e),r=()=>n().conversations.some(i=>De(i.id)===o);await ke(t,r,ja),r()&&t.act({open:e});return}await ke(t,()=>n().active!==null),"room"in e?t.act({open_by_name:e.room}):"call"in e?t.act({call:{open:e.call}}):"message"in e?t.act({open_message:e.message}):t.act({request:"own"in e?{claim_ownership:e.own}:{accept_invitation:e.join}})}function Si(t){let e=Le(t);se(()=>a("p",{class:"waiting",children:l("app-start-failed",{reason:e})}))}Lr();var xi=k.name!=="";xi&&gi();xr(t=>{xe(),t&&!Ee&&!ee&&!Fe&&!document.querySelector(Ur)&&$?.reloadIfSafe()}).then(()=>{Fe?Ga(Fe):qn?se(()=>a(Nr,{link:qn,close:wi})):fi?Va(fi).catch(Ka):k.name?Ha().catch(Si):pi?ce({kind:"approval"}):Yn(k.logoutReason),xi||gi()});addEventListener("input",()=>{$||ln()});Sr(()=>{$&&!Ee&&Vt($)});addEventListener("hashchange",()=>{if(Fe||Hn(location.hash)||qn||An(location.hash)){location.reload();return}if(ee)return;if(Ee){Yn();return}let t=k.name&&$?dt():null;!t||!$||(vi($,t),bi($,t))});export{Te as a,l as b,qe as c,en as d,es as e,tn as f,B as g,wl as h,Io as i,de as j,Xe as k,du as l,A as m,Nt as n,or as o,fu as p,rr as q,E as r,Sn as s,Y as t,J as u,Q as v,hr as w,_u as x,yu as y,wu as z,a as A,pe as B,k as C,he as D,Mr as E,me as F,ud as G,nt as H,dd as I,Xs as J,fd as K,Zs as L,Le as M,pd as N,ge as O,_e as P,Cn as Q,Nn as R,Rr as S,$t as T,ia as U,Of as V,da as W,ie as X,jt as Y,Dn as Z,ha as _,Hf as $,zt as aa,ip as ba,Fn as ca,Vr as da,Gr as ea,Sp as fa,xp as ga,Jr as ha,Mp as ia,Np as ja,Op as ka,ei as la,De as ma,Jp as na,Xp as oa,Ht as pa,Zp as qa,Yp as ra,Ea as sa,Qp as ta,eh as ua,Pa as va,ni as wa,sh as xa,ph as ya,Ra as za,ii as Aa,ct as Ba,$e as Ca,Oh as Da,lt as Ea,ai as Fa,ci as Ga};
