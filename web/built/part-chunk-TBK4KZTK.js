import{c as f,e as d}from"./part-chunk-2DUWVUNF.js";f();d();f();d();f();d();f();d();f();d();var z=class{constructor(e){this.value=e}valueOf(){return this.value}},P=class extends z{constructor(e="???"){super(e)}toString(e){return`{${this.value}}`}},$=class extends z{constructor(e,n={}){super(e),this.opts=n}toString(e){if(e)try{return e.memoizeIntlObject(Intl.NumberFormat,this.opts).format(this.value)}catch(n){e.reportError(n)}return this.value.toString(10)}},B=class t extends z{static supportsValue(e){if(typeof e=="number"||e instanceof Date)return!0;if(e instanceof z)return t.supportsValue(e.valueOf());if("Temporal"in globalThis){let n=globalThis.Temporal;if(e instanceof n.Instant||e instanceof n.PlainDateTime||e instanceof n.PlainDate||e instanceof n.PlainMonthDay||e instanceof n.PlainTime||e instanceof n.PlainYearMonth)return!0}return!1}constructor(e,n={}){e instanceof t?(n={...e.opts,...n},e=e.value):e instanceof z&&(e=e.valueOf()),typeof e=="object"&&"calendarId"in e&&n.calendar===void 0&&(n={...n,calendar:e.calendarId}),super(e),this.opts=n}[Symbol.toPrimitive](e){return e==="string"?this.toString():this.toNumber()}toNumber(){let e=this.value;if(typeof e=="number")return e;if(e instanceof Date)return e.getTime();if("epochMilliseconds"in e)return e.epochMilliseconds;if("toZonedDateTime"in e)return e.toZonedDateTime("UTC").epochMilliseconds;throw new TypeError("Unwrapping a non-number value as a number")}toString(e){if(e)try{return e.memoizeIntlObject(Intl.DateTimeFormat,this.opts).format(this.value)}catch(n){e.reportError(n)}return typeof this.value=="number"||this.value instanceof Date?new Date(this.value).toISOString():this.value.toString()}};var bt=100,Cn="\u2068",Rn="\u2069";function Nn(t,e,n){if(n===e||n instanceof $&&e instanceof $&&n.value===e.value)return!0;if(e instanceof $&&typeof n=="string"){let r=t.memoizeIntlObject(Intl.PluralRules,e.opts).select(e.value);if(n===r)return!0}return!1}function wt(t,e,n){return e[n]?ee(t,e[n].value):(t.reportError(new RangeError("No default")),new P)}function je(t,e){let n=[],r=Object.create(null);for(let o of e)o.type==="narg"?r[o.name]=ae(t,o.value):n.push(ae(t,o));return{positional:n,named:r}}function ae(t,e){switch(e.type){case"str":return e.value;case"num":return new $(e.value,{minimumFractionDigits:e.precision});case"var":return Ln(t,e);case"mesg":return Dn(t,e);case"term":return On(t,e);case"func":return In(t,e);case"select":return Hn(t,e);default:return new P}}function Ln(t,{name:e}){let n;if(t.params)if(Object.prototype.hasOwnProperty.call(t.params,e))n=t.params[e];else return new P(`$${e}`);else if(t.args&&Object.prototype.hasOwnProperty.call(t.args,e))n=t.args[e];else return t.reportError(new ReferenceError(`Unknown variable: $${e}`)),new P(`$${e}`);if(n instanceof z)return n;switch(typeof n){case"string":return n;case"number":return new $(n);case"object":if(B.supportsValue(n))return new B(n);default:return t.reportError(new TypeError(`Variable type not supported: $${e}, ${typeof n}`)),new P(`$${e}`)}}function Dn(t,{name:e,attr:n}){let r=t.bundle._messages.get(e);if(!r)return t.reportError(new ReferenceError(`Unknown message: ${e}`)),new P(e);if(n){let o=r.attributes[n];return o?ee(t,o):(t.reportError(new ReferenceError(`Unknown attribute: ${n}`)),new P(`${e}.${n}`))}return r.value?ee(t,r.value):(t.reportError(new ReferenceError(`No value: ${e}`)),new P(e))}function On(t,{name:e,attr:n,args:r}){let o=`-${e}`,i=t.bundle._terms.get(o);if(!i)return t.reportError(new ReferenceError(`Unknown term: ${o}`)),new P(o);if(n){let a=i.attributes[n];if(a){t.params=je(t,r).named;let u=ee(t,a);return t.params=null,u}return t.reportError(new ReferenceError(`Unknown attribute: ${n}`)),new P(`${o}.${n}`)}t.params=je(t,r).named;let s=ee(t,i.value);return t.params=null,s}function In(t,{name:e,args:n}){let r=t.bundle._functions[e];if(!r)return t.reportError(new ReferenceError(`Unknown function: ${e}()`)),new P(`${e}()`);if(typeof r!="function")return t.reportError(new TypeError(`Function ${e}() is not callable`)),new P(`${e}()`);try{let o=je(t,n);return r(o.positional,o.named)}catch(o){return t.reportError(o),new P(`${e}()`)}}function Hn(t,{selector:e,variants:n,star:r}){let o=ae(t,e);if(o instanceof P)return wt(t,n,r);for(let i of n){let s=ae(t,i.key);if(Nn(t,o,s))return ee(t,i.value)}return wt(t,n,r)}function Ke(t,e){if(t.dirty.has(e))return t.reportError(new RangeError("Cyclic reference")),new P;t.dirty.add(e);let n=[],r=t.bundle._useIsolating&&e.length>1;for(let o of e){if(typeof o=="string"){n.push(t.bundle._transform(o));continue}if(t.placeables++,t.placeables>bt)throw t.dirty.delete(e),new RangeError(`Too many placeables expanded: ${t.placeables}, max allowed is ${bt}`);r&&n.push(Cn),n.push(ae(t,o).toString(t)),r&&n.push(Rn)}return t.dirty.delete(e),n.join("")}function ee(t,e){return typeof e=="string"?t.bundle._transform(e):Ke(t,e)}f();d();var Ee=class{constructor(e,n,r){this.dirty=new WeakSet,this.params=null,this.placeables=0,this.bundle=e,this.errors=n,this.args=r}reportError(e){if(!this.errors||!(e instanceof Error))throw e;this.errors.push(e)}memoizeIntlObject(e,n){let r=this.bundle._intls.get(e);r||(r={},this.bundle._intls.set(e,r));let o=JSON.stringify(n);return r[o]||(r[o]=new e(this.bundle.locales,n)),r[o]}};f();d();function We(t,e){let n=Object.create(null);for(let[r,o]of Object.entries(t))e.includes(r)&&(n[r]=o.valueOf());return n}var Et=["unitDisplay","currencyDisplay","useGrouping","minimumIntegerDigits","minimumFractionDigits","maximumFractionDigits","minimumSignificantDigits","maximumSignificantDigits"];function Mt(t,e){let n=t[0];if(n instanceof P)return new P(`NUMBER(${n.valueOf()})`);if(n instanceof $)return new $(n.valueOf(),{...n.opts,...We(e,Et)});if(n instanceof B)return new $(n.toNumber(),{...We(e,Et)});throw new TypeError("Invalid argument to NUMBER")}var $n=["dateStyle","timeStyle","fractionalSecondDigits","dayPeriod","hour12","weekday","era","year","month","day","hour","minute","second","timeZoneName"];function xt(t,e){let n=t[0];if(n instanceof P)return new P(`DATETIME(${n.valueOf()})`);if(n instanceof B||n instanceof $)return new B(n,We(e,$n));throw new TypeError("Invalid argument to DATETIME")}f();d();var St=new Map;function At(t){let e=Array.isArray(t)?t.join(" "):t,n=St.get(e);return n===void 0&&(n=new Map,St.set(e,n)),n}var ce=class{constructor(e,{functions:n,useIsolating:r=!0,transform:o=i=>i}={}){this._terms=new Map,this._messages=new Map,this.locales=Array.isArray(e)?e:[e],this._functions={NUMBER:Mt,DATETIME:xt,...n},this._useIsolating=r,this._transform=o,this._intls=At(e)}hasMessage(e){return this._messages.has(e)}getMessage(e){return this._messages.get(e)}addResource(e,{allowOverrides:n=!1}={}){let r=[];for(let o=0;o<e.body.length;o++){let i=e.body[o];if(i.id.startsWith("-")){if(n===!1&&this._terms.has(i.id)){r.push(new Error(`Attempt to override an existing term: "${i.id}"`));continue}this._terms.set(i.id,i)}else{if(n===!1&&this._messages.has(i.id)){r.push(new Error(`Attempt to override an existing message: "${i.id}"`));continue}this._messages.set(i.id,i)}}return r}formatPattern(e,n=null,r=null){if(typeof e=="string")return this._transform(e);let o=new Ee(this,r,n);try{return Ke(o,e).toString(o)}catch(i){if(o.errors&&i instanceof Error)return o.errors.push(i),new P().toString(o);throw i}}};f();d();var qe=/^(-?[a-zA-Z][\w-]*) *= */gm,kt=/\.([a-zA-Z][\w-]*) *= */y,Fn=/\*?\[/y,Ge=/(-?[0-9]+(?:\.([0-9]+))?)/y,Un=/([a-zA-Z][\w-]*)/y,Tt=/([$-])?([a-zA-Z][\w-]*)(?:\.([a-zA-Z][\w-]*))?/y,zn=/^[A-Z][A-Z0-9_-]*$/,Me=/([^{}\n\r]+)/y,Bn=/([^\\"\n\r]*)/y,Pt=/\\([\\"])/y,Ct=/\\u([a-fA-F0-9]{4})|\\U([a-fA-F0-9]{6})/y,jn=/^\n+/,Rt=/ +$/,Kn=/ *\r?\n/g,Wn=/( *)$/,qn=/{\s*/y,Nt=/\s*}/y,Gn=/\[\s*/y,Vn=/\s*] */y,Xn=/\s*\(\s*/y,Zn=/\s*->\s*/y,Yn=/\s*:\s*/y,Jn=/\s*,?\s*/y,Qn=/\s+/y,le=class{constructor(e){this.body=[],qe.lastIndex=0;let n=0;for(;;){let _=qe.exec(e);if(_===null)break;n=qe.lastIndex;try{this.body.push(u(_[1]))}catch(m){if(m instanceof SyntaxError)continue;throw m}}function r(_){return _.lastIndex=n,_.test(e)}function o(_,m){if(e[n]===_)return n++,!0;if(m)throw new m(`Expected ${_}`);return!1}function i(_,m){if(r(_))return n=_.lastIndex,!0;if(m)throw new m(`Expected ${_.toString()}`);return!1}function s(_){_.lastIndex=n;let m=_.exec(e);if(m===null)throw new SyntaxError(`Expected ${_.toString()}`);return n=_.lastIndex,m}function a(_){return s(_)[1]}function u(_){let m=l(),M=h();if(m===null&&Object.keys(M).length===0)throw new SyntaxError("Expected message value or attributes");return{id:_,value:m,attributes:M}}function h(){let _=Object.create(null);for(;r(kt);){let m=a(kt),M=l();if(M===null)throw new SyntaxError("Expected attribute value");_[m]=M}return _}function l(){let _;if(r(Me)&&(_=a(Me)),e[n]==="{"||e[n]==="}")return v(_?[_]:[],1/0);let m=se();return m?_?v([_,m],m.length):(m.value=Q(m.value,jn),v([m],m.length)):_?Q(_,Rt):null}function v(_=[],m){for(;;){if(r(Me)){_.push(a(Me));continue}if(e[n]==="{"){_.push(p());continue}if(e[n]==="}")throw new SyntaxError("Unbalanced closing brace");let F=se();if(F){_.push(F),m=Math.min(m,F.length);continue}break}let M=_.length-1,I=_[M];typeof I=="string"&&(_[M]=Q(I,Rt));let D=[];for(let F of _)F instanceof xe&&(F=F.value.slice(0,F.value.length-m)),F&&D.push(F);return D}function p(){i(qn,SyntaxError);let _=c();if(i(Nt))return _;if(i(Zn)){let m=A();return i(Nt,SyntaxError),{type:"select",selector:_,...m}}throw new SyntaxError("Unclosed placeable")}function c(){if(e[n]==="{")return p();if(r(Tt)){let[,_,m,M=null]=s(Tt);if(_==="$")return{type:"var",name:m};if(i(Xn)){let I=b();if(_==="-")return{type:"term",name:m,attr:M,args:I};if(zn.test(m))return{type:"func",name:m,args:I};throw new SyntaxError("Function names must be all upper-case")}return _==="-"?{type:"term",name:m,attr:M,args:[]}:{type:"mesg",name:m,attr:M}}return w()}function b(){let _=[];for(;;){switch(e[n]){case")":return n++,_;case void 0:throw new SyntaxError("Unclosed argument list")}_.push(R()),i(Jn)}}function R(){let _=c();return _.type!=="mesg"?_:i(Yn)?{type:"narg",name:_.name,value:w()}:_}function A(){let _=[],m=0,M;for(;r(Fn);){o("*")&&(M=m);let I=T(),D=l();if(D===null)throw new SyntaxError("Expected variant value");_[m++]={key:I,value:D}}if(m===0)return null;if(M===void 0)throw new SyntaxError("Expected default variant");return{variants:_,star:M}}function T(){i(Gn,SyntaxError);let _;return r(Ge)?_=L():_={type:"str",value:a(Un)},i(Vn,SyntaxError),_}function w(){if(r(Ge))return L();if(e[n]==='"')return N();throw new SyntaxError("Invalid expression")}function L(){let[,_,m=""]=s(Ge),M=m.length;return{type:"num",value:parseFloat(_),precision:M}}function N(){o('"',SyntaxError);let _="";for(;;){if(_+=a(Bn),e[n]==="\\"){_+=ie();continue}if(o('"'))return{type:"str",value:_};throw new SyntaxError("Unclosed string literal")}}function ie(){if(r(Pt))return a(Pt);if(r(Ct)){let[,_,m]=s(Ct),M=parseInt(_||m,16);return M<=55295||57344<=M?String.fromCodePoint(M):"\uFFFD"}throw new SyntaxError("Unknown escape sequence")}function se(){let _=n;switch(i(Qn),e[n]){case".":case"[":case"*":case"}":case void 0:return!1;case"{":return U(e.slice(_,n))}return e[n-1]===" "?U(e.slice(_,n)):!1}function Q(_,m){return _.replace(m,"")}function U(_){let m=_.replace(Kn,`
`),M=Wn.exec(_)[1].length;return new xe(m,M)}}},xe=class{constructor(e,n){this.value=e,this.length=n}};var Lt=`
admin-title = Administration
admin-no-access = Only the owner and administrators can open this page.
admin-offline = You're not connected. This page updates when the connection is back.
lazy-settings-failed = This page could not be loaded. Check your connection, and reload.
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
admin-use-default = Use the default
admin-turn-on-question = Turn on \u201C{ $label }\u201D?
admin-turn-on = Turn on
admin-turn-off-question = Turn off \u201C{ $label }\u201D?
admin-turn-off = Turn off
admin-guests-effect = Anyone who can reach the chat can then join without an invitation, and read its public rooms.
admin-shorter-passwords-question = Allow shorter passwords?
admin-shorter-passwords-effect = People can then choose passwords that are easier to guess.
admin-previews-effect = The servers then fetch links from all conversations, including private ones. The linked sites learn when they were posted.
admin-push-text-effect = Push notifications then contain the text of messages, which can appear on a locked screen.
admin-unrequire-effect = Anyone can then turn off their two-factor authentication, and log in with only a password.
admin-require-question = Require two-factor authentication?
admin-require = Require it
admin-require-effect = Everyone who logs in with only a password, including you, must set it up before they can continue. It doesn't apply to single sign-on or to accounts without a password. Users who have to set it up get no notifications or pages until they do.


admin-servers-up =
    { $count ->
        [one] The server is reachable
       *[other] { $up } of { $count } servers reachable
    }
admin-servers-dashboard = Watch the servers
admin-servers-watch = To watch the servers live, run \`chatty-server live\` on one of them.
admin-servers-status = Status
admin-no-problems = No problems have been reported.
admin-servers-down = People can keep chatting. A server catches up when it is back.
admin-health-good =
    { $count ->
        [one] The server is working.
       *[other] All { $count } servers are working.
    }
admin-health-some =
    { $count ->
        [one] The chat is working, but { $count } of its { $total } servers needs attention.
       *[other] The chat is working, but { $count } of its { $total } servers need attention.
    }
admin-health-all = All { $count } servers need attention.
admin-health-attention = The chat is working, but it needs attention.
admin-health-site-away = The chat is working. Another site is not connected right now.
admin-health-no-majority = Too few servers are reachable, so new messages are not replicated.
admin-health-no-storage = No server can store messages.
admin-health-no-web = The web app is not reachable on any server.
admin-health-no-files = No server can store files.
admin-problem-advice = Advice from the server (in English):
admin-problem-details = For details, run \`chatty health\`.
admin-problem-pending = { $server } is not working as expected. If this lasts, the cause will be listed here.
admin-warning = Warning: { $summary }
admin-server-yours = Your server
admin-server-attention = Needs attention
admin-server-away = Not connected
admin-server-version = Version
admin-server-users = Users connected
admin-server-space = Free space
admin-server-certificate = Certificate expires
admin-server-expired = Expired
admin-check-messages = Stores messages
admin-check-files = Stores files
admin-check-web = Web app reachable
admin-check-unknown = Not checked yet
admin-check-unconfirmed = Not confirmed
admin-check-off = Turned off
admin-check-passed = Passed
admin-check-failed = Failed
admin-backups = Backups
admin-backup-last = Last backup
admin-backup-made = { $time }, on { $server }. Verified.
admin-backup-failed = The last backup failed on { $servers }. The server log has the reason.
admin-backup-none = None has been reported yet.
admin-backup-off = Not set up. Run \`chatty-server backup setup\` on a server.
admin-backup-now = Back up now
admin-backup-running = Backing up\u2026
admin-copy-last = Last off-site copy
admin-copy-made = { $time }, from { $server }.
admin-copy-pending = A new copy is pending.
admin-copy-failed = The last copy failed on { $servers }. The server log has the reason.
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
app-needs-wasm = chatty needs WebAssembly, which is turned off in this browser. On an iPhone, iPad or Mac, Lockdown Mode does that. Exclude this website from Lockdown Mode in Safari's website settings, and reload the page.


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
reset-choose = Choose a new password for { $name }, with at least 8 characters. All other devices will be logged out. Messages that you have scheduled must be scheduled again. Your invitation links will stop working.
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


account-registered = You can log in as { $nick } from any device.
account-was-reset = Your password was reset with a link from { $nick }: { $day }, { $time }.
account-switch = Log in to another account
account-switch-warning = Your account has no password, so you will lose it if you log in to another one.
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
account-change-password = Change password
account-save-password = Save password
account-current-password = Current password
account-password-changed = Password changed. Your other devices must log in again with the new password. Messages that you have scheduled must be scheduled again. Your invitation links no longer work.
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
admin-allow-inviting-question = Allow { $nick } to invite people?
admin-allow-inviting-effect = They can then create invitations that let new people into this chat.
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
credentials-token-none = No tokens.
credentials-token-caution = Copy the token now: it can't be shown again. Anyone who has the token can read your messages and post as you.
credentials-token-secret = New token
credentials-token-copy = Copy token
credentials-token-revoke = Revoke token
credentials-token-revoke-question = Revoke the token { $name }?
credentials-token-after-revoking = Programs that use it lose access permanently.
credentials-api-tokens = API tokens
credentials-created = Created { $day } \xB7 ID { $id }
credentials-created-by = Created { $day } by { $creator } \xB7 ID { $id }
credentials-paused = Paused while its creator is removed, banned or suspended.


restrictions-mask = Name or mask, such as spam*
restrictions-key = Key
restrictions-key-effect = People need the key or an invitation to join, and only members can read the room.
restrictions-member-limit = Member limit
restrictions-member-limit-effect = While the room is full, people need an invitation to join.
restrictions-voiced-member-remove = Remove voiced member { $value }
restrictions-voiced-member-effect = They can post while only moderators can.
restrictions-members-name = Member's name
restrictions-ban-remove = Remove ban { $value }
restrictions-ban-effect = People who match can't join or read the room. Members who match can't post.
restrictions-ban-exception-remove = Remove ban exception { $value }
restrictions-ban-exception-effect = Ban masks don't apply to people who match.
restrictions-standing-invitation-remove = Remove standing invitation { $value }
restrictions-standing-invitation-effect = Anyone who takes a matching name can join, even if the room is private.
restrictions-topic-lock = Only moderators can set the topic
restrictions-remove = Remove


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
search-panel-filters = Filters
search-panel-in = In
search-panel-from = From
search-panel-on-or-after = On or after
search-panel-before = Before
search-panel-hint = Search all rooms and direct messages that you can read. Put a phrase in "quotes".
search-panel-searching = Searching\u2026
search-panel-count = Results shown: { $count }
search-panel-no-recent-messages-match = No recent messages match.
search-panel-no-results = No messages found. Try other words or fewer filters.
search-panel-incomplete = Some messages may be missing, because search is still catching up or too few servers are reachable. Try again later.
search-panel-more-results = More results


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
browser-storage-trouble = This browser's storage is slow or failing, so messages have to wait. Still trying. If this lasts, close this app's other tabs or restart the browser.
browser-storage-skip = Continue without storage
browser-storage-skip-effect = You can also log in without storage. Nothing stored is deleted, but that login, its drafts and its unsent messages last only until you close or reload this tab.
browser-storage-unsaved = This browser can't store your drafts and unsent messages right now. Still trying. Don't close or reload this tab until this notice is gone.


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
apps-secrets-warning = A program that ignores SLACK_API_URL sends these tokens to Slack. The file from \u201Cchatty app preload\u201D prevents that only for Slack\u2019s own SDKs for Python and Node. In any other program, set the API\u2019s address before you start it.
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
apps-replace-effect = The app stops working until you give it the new tokens. Messages that it has scheduled are not sent.
apps-remove = Remove app
apps-remove-effect = Its tokens end and it leaves all rooms. Its messages stay.
apps-only-posts = can only post
apps-menu = Apps
apps-home = Home page
apps-home-of = Home page of { $name }
apps-unsupported = This element can\u2019t be shown: { $type }
apps-optional = (optional)
apps-choose = Choose\u2026
apps-more = More actions
apps-required = Fill in this field.
apps-invalid = This value is not allowed here.
apps-at-least = The minimum is { $min }.
apps-at-most = The maximum is { $max }.
apps-too-short = Enter at least this many characters: { $min }
apps-press-enter = Press Enter to send it.
apps-discard-title = Discard what you have entered?
apps-discard = Discard
apps-discard-effect = The form closes, and nothing is submitted.
apps-confirm = Confirm
apps-cannot-complete = This form needs this field, so it can\u2019t be submitted here.

audit-operator = A server operator
audit-erasure-warning = This permanently erases audit log entries that are older than { $days } days.
audit-erasure-warning-day = This permanently erases audit log entries that are older than a day.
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
audit-detail-key = key set
audit-detail-no-key = key removed
audit-detail-limit = member limit: { $value }
audit-detail-no-limit = no member limit
audit-detail-topic-locked = only moderators can set the topic
audit-detail-topic-unlocked = anyone can set the topic
audit-detail-channel-moderators = only moderators can use @channel
audit-detail-channel-all = anyone can use @channel
audit-detail-days = days: { $value }
audit-detail-no-age-limit = no age limit
audit-detail-messages = messages: { $value }
audit-detail-no-message-limit = no message limit
audit-detail-exception = ban exception added: { $value }
audit-detail-no-exception = ban exception removed: { $value }
audit-detail-invite-mask = invitation mask added: { $value }
audit-detail-no-invite-mask = invitation mask removed: { $value }
audit-detail-added = members added: { $value }
audit-detail-removed = members removed: { $value }
audit-detail-editors = editors: { $value }
audit-detail-fallback = fallback: { $value }
audit-detail-no-fallback = no fallback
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
audit-room-section-changed = { $actor } changed the section of { $room }

call-title = Call
call-start = Start call
call-join = Join call
call-join-short = Join
call-show = Show the call
call-back = Back to the chat
call-chat = Show the chat
call-chat-short = Chat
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
call-silenced = Microphone paused
call-silenced-help = Nobody can hear you. Your device has paused the microphone, perhaps for another app.
call-reclaim-microphone = Use the microphone here
call-no-camera = Connect a camera and allow it in your browser.
call-unavailable = The call couldn't start. Check your connection, and that this page uses HTTPS.
call-no-answer = The server hasn't answered. Check your connection.
call-unreachable = No sound gets through to { $addresses }. A firewall blocks it, or the server's address for clients is wrong. Tell your administrator.
call-test = Test my connection
call-testing = Testing\u2026
call-test-works = Calls work.
call-test-tcp = Calls work, but may stutter, because { $addresses } is blocked.
call-outgoing = Outgoing call
call-calling = Calling { $name }\u2026
call-cancel = Cancel
call-ended-alone = The call has ended, because nobody else was in it.
call-alone = You are alone in this call
call-alone-help = It ends in 30 seconds, unless you stay.
call-stay = Stay
call-interrupted = Reloading took you out of a call.
call-rejoin = Rejoin
call-missed = Missed call
call-unanswered = No answer
call-nobody-joined = Nobody joined
call-own-link-slow = Your connection is too slow for video. It returns when the connection improves.
call-sharing-forbidden = Your system doesn't let this browser share the screen. Allow that in the system's privacy settings.
call-play = Turn on the sound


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
scheduled-failed = Not sent: { $reason }
scheduled-edit = Edit scheduled message
scheduled-text = Message
scheduled-send-now = Send now
scheduled-cancel = Cancel scheduled message
scheduled-delete = Delete unsent message
scheduled-cancel-effect = Its text is deleted. Until the cancellation is confirmed, it may still go out.
scheduled-pending = Waiting for confirmation. Until then, a cancelled message may still go out.
scheduled-unconfirmed = A server has not confirmed this change, so the original message may still go out. If it does, it is deleted once that server is back.

poll-title = Poll
poll-question = Question
poll-option = Option { $number }
poll-multiple = Allow several choices
poll-hint = Votes are not anonymous: everyone who sees the poll sees who chose what. It can't be edited once it is sent.
poll-incomplete = A poll needs a question and at least two options, all different.
name-unclear-confirm = { $warning } To keep the text as it is, send it again.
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
forward-choose = Search for a person or a room
forward-comment = Comment (optional)
forward-from = Forwarded from { $room }
forward-from-people = Forwarded from your conversation with { $people }
forward-original = Forwarded message

groups-title = User groups
groups-hint = Mention a group, such as @on-call, to notify its members. A group gives no access to any room.
groups-create = Create a group
groups-name = Name, such as on-call
groups-taken = There already is a group with this name.
groups-gone = This group has been removed, so your changes can't be saved.
groups-fallback-gone = The fallback group has been removed, so nothing was saved. Choose another one.
groups-members = Members
groups-no-members = No members
groups-editors = Who can change the members, besides administrators
groups-edit-named = Edit @{ $name }
groups-remove = Remove group
groups-remove-effect = Mentioning it will notify nobody. Earlier messages don't change.
forward-private = This message is private. Anyone who is not in its conversation ({ $name }) sees only your comment.
quotation-from = Quoted from { $room }
quotation-from-people = Quoted from your conversation with { $people }
quotation-original = Quoted message
poll-voter-count =
    { $count ->
        [one] { $count } voter
       *[other] { $count } voters
    }
scheduled-waiting = Waiting for a server to confirm your scheduled messages\u2026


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
signin-link-effect = From now on, you log in as { $name } with { $provider }. Your other devices are logged out, and only the chat's owner keeps a password. Your invitation links will stop working.
signin-link = Link and log in
signin-link-this = Link this browser's account
signin-link-elsewhere = No password? Open Preferences > Account and security in the browser where you already use the chat, and link it there.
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
factor-is-off = Off. Turn it on, and logging in takes a code from an authenticator app as well as your password.
factor-is-on = On. Recovery codes left: { $count }. For new codes or a new phone, set it up again.
factor-done-elsewhere = I have already set it up elsewhere
factor-set-up = Set up
factor-replace = Set up again
factor-turn-on = Turn on
factor-turn-off = Turn off
factor-logs-out = This logs out your other devices and revokes your app passwords, API tokens and invitation links. Messages that you have scheduled must be scheduled again.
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
mail-failing-subject = The servers of { $chat } need attention
mail-failing-body = The servers have had a problem for several minutes. Administration > Servers says what is wrong and what to do. If the chat doesn\u2019t open, run \u201Cchatty health\u201D.
mail-recovered-subject = The servers of { $chat } are healthy again
mail-recovered-body = The servers no longer have any problems.
mail-servers-button = Show the servers
mail-servers-footer = You get this email because you administer { $chat }. It stops if you turn off emails about missed messages.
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
ntfy-test-page = This is a test page.
ntfy-hidden-page = Something urgent needs you. Open it in chatty.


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
timeline-new = New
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
urgent-unsent = Your acknowledgement is not sent yet.
urgent-partly-acknowledged = Acknowledged by { $done } \xB7 waiting for { $waiting }
urgent-acknowledged = Acknowledged by { $done }
urgent-waiting = Waiting for { $waiting }
urgent-undelivered = Not yet delivered to { $sites }
urgent-show = Show
urgent-more = +{ $count } more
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
files-disk-failed = no server can store files right now; tell the owner of this chat, and retry later
files-proxy-limit = a proxy refused its size; tell the owner of this chat that the proxy must accept requests of 512 KiB (in nginx, client_max_body_size)
files-proxy-refused = a proxy refused the request; tell the owner of this chat that the proxy must pass GET and PUT requests under /files/
files-pieces-dropped = the connection keeps breaking off; if your network works, tell the owner of this chat that its proxy must accept requests of 512 KiB (in nginx, client_max_body_size)
files-drop = Drop files to send them
files-sentence = { $text }.
files-cancel-download = Cancel download
files-downloading = Downloading, { $done } of { $size }
files-ready = Ready to save
files-download-failed = Download failed: { $reason }
files-cancel-upload = Cancel upload
files-upload-failed = Upload failed: { $reason }
files-finishing = Finishing upload
files-upload-progress = Uploading, { $done } of { $size }
files-uploading = Uploading\u2026
files-attach-again = Not finished. Attach it again.
files-unfinished = Upload not finished
files-unreachable = Not available right now
files-lost-other = This file is lost
files-lost-own = This file is lost. Attach it again with the app that you sent it from.
files-stored = Sent, still saving
files-progress = Progress
files-retry = Retry
files-download-named = Download { $name }
files-download = Download
files-unplayable = This can't be played here. You can download it.
files-no-ogg = This browser can't play Ogg audio, which needs iOS 18.4 on an iPhone or iPad. You can download it.
files-sound-only = This browser can play only the sound. The picture may be in a format that it lacks, such as an iPhone's HEVC. Download the video to watch it in another app.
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
voice-interrupted = The recording stopped because your device paused the microphone.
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
timeline-vote-pending = vote pending
timeline-reminder-pending = reminder pending
forward-no-match = Nobody has that name, and no room that you can post in.
forward-readers = Anyone who can't read the original sees only your comment.
forward-external = External members who are not in { $name } see only your comment.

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
external-make-effect = They stay in their rooms and lose their roles. They see only those rooms and the people in them, so remove them from any that they shouldn't read. Their webhooks and apps are paused, including those that page someone.
external-make-full = Make full member
external-make-full-question = Make { $nick } a full member?
external-make-full-effect = They can read and join all public rooms, create rooms and message everyone. Any end date is removed.
external-end-date = Last day of access
external-remove-end-date = Remove the end date
external-ends = last day: { $day }
external-imported-tag = will be external
external-imported = People who had limited access in the other chat become external members when they join with their personal invitation.
external-imported-open = Some people had limited access in the other chat. Turn off \u201CAnyone can join\u201D in Settings before you invite them, or their invitations won't work.

email-title = Email
email-purpose = With an email address, you hear about messages that you missed. Only you and administrators see it.
email-confirmed = Your address is { $address }.
email-pending = To confirm { $address }, open the link that was sent to it.
email-from-provider = Your address comes from single sign-on.
email-needs-password = To add an address, your account needs a password.
email-include-text = Include their text
email-add = Add an address
email-change = Change the address
email-remove = Remove the address
email-address = Email address
email-send-confirmation = Send confirmation link
email-invite = Send by email
email-invite-addresses = Email addresses, separated by commas
email-invite-too-many = Not sent: this link would go to { $count } people in all, but it only works for { $people }. Remove some addresses, or create another link for more people.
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
email-unsubscribe-done = You won't get these emails any more. You can turn them on again in Preferences.
email-open-chat = Open the chat
external-use-add-people = For someone who is already an external member, use \u201CAdd people\u201D instead. On a new device, this link would make them a full member.
external-in-room = { $name }, an external member, is in this room.
external-in-conversation = { $name }, an external member, is in this conversation.
external-several-here = { $count } external members are here, including { $name }.


alert-firing = Firing
alert-escalated = Escalated
alert-acknowledged = Acknowledged
alert-resolved = Resolved
alert-since = Since { $time }
alert-lasted = Lasted { $duration }
alert-source = Source
alert-runbook = Runbook
alert-paged = Paged { $group }: { $names }.
alert-paging = Paging { $group }.
alert-paging-both = Paging { $group } and { $fallback }.
alert-then = { $group } in { $time }
alert-no-answer = Nobody acknowledged it in time.
alert-group-unreachable = Nobody in { $group } could be reached.
alert-unpaged = Nobody could be paged when it fired.
alert-keeps-trying = It pages { $group } as soon as someone there can be reached.
alert-pages-stopped = Nobody acknowledged it, and its pages stopped after a day.
alert-acknowledged-by = Acknowledged by { $names }
alert-undo = Undo
alert-acknowledge-all = Acknowledge all
ntfy-title = Pages on your phone
ntfy-introduction = The ntfy app can ring for alerts and urgent messages, even while your phone is silent.
ntfy-on = Your pages and urgent messages go to { $host }.
ntfy-on-unless-silenced = Nothing goes to { $host } while notifications are paused, or from muted conversations.
ntfy-ended = Your phone no longer gets pages, because the login that set this up has ended or that ntfy server is no longer allowed.
ntfy-turned-off = Your phone gets no pages, because the operator has turned off push notifications.
ntfy-failing-refused = Your phone gets no pages, because ntfy refuses them. Set up a valid topic and access token, and then send yourself a test page.
ntfy-failing-unreachable = Your pages don\u2019t get through to ntfy. Send yourself a test page, and tell the operator if that fails.
ntfy-check = Check ntfy
ntfy-shows-text = Include the text
ntfy-set-up = Set up ntfy
ntfy-change = Change
ntfy-turn-off = Turn off
ntfy-test = Send me a test page
ntfy-test-sent = ntfy has accepted it. Check that your phone rings.
paging-title = Paging
paging-nobody = Nobody
paging-choose = Its alerts page
paging-choose-hint = Give its URL to Alertmanager or Grafana. Each alert pages the group until someone acknowledges it.
paging-fallback = If nobody acknowledges an alert, also page
paging-after = After
paging-then = After { $time }: @{ $group }
paging-pages = Pages @{ $group }
paging-in-room = { $name } in { $room }
paging-other-room = { $id }, in a room that you can\u2019t read
paging-open-alerts = Open alerts: { $count }
paging-warn-you = You are on call in { $room }. Its pages reach you only while you are a member of it.
paging-warn-on-call = { $nick } is on call in { $room }. Its pages reach them only while they are an active member of it.
paging-warn-creator = { $nick } created the webhook { $id }, which pages @{ $group }. It is paused while they can't post, so create a new one.
paging-warn-reopens = Unresolved alerts that only { $nick } has acknowledged will reopen, and can page again.
paging-warn-urgent-off = You are on call in { $room }. Its pages don\u2019t reach you during do not disturb or quiet hours, or while the room is muted.
paging-reach-ntfy = { $name }: by ntfy
paging-reach-push = { $name }: by a browser\u2019s notification
paging-reach-session = { $name }: only while connected
paging-reach-nothing = { $name } has no ntfy topic or notifications, and no open web app or terminal.
paging-reach-failing = Sending to the phone of { $name } fails.
paging-reach-silenced = { $name } has silenced it.
paging-reach-not-in-room = { $name } is not in the room, is not active, or has yet to set up required two-factor authentication.
paging-problem-nobody = Nobody can be reached.
paging-problem-paused = It is paused, because its creator is removed, read-only, suspended or an external member.
paging-problem-room = Its room was deleted or archived.
paging-problem-group = Its group was removed.
paging-problem-keys = It is from before the keys were replaced.
paging-reach-ntfy-ended = The ntfy topic of { $name } has ended with its login or is no longer allowed, or push notifications are turned off.
paging-problem-revoked = It was revoked, but its open alerts page until someone acknowledges them.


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


prefs-title = Preferences
prefs-profile = Profile
prefs-appearance = Appearance and language
prefs-account = Account and security
prefs-devices = Devices
prefs-blocked = Blocked people
prefs-developer = Developer
prefs-active = Active
prefs-away = Away
prefs-this-device = This device
prefs-log-out-question = Log out { $name }?
prefs-log-out-effect = The API tokens that were created on that device will stop working too.
prefs-all-devices = All your devices
prefs-photo = Photo
prefs-name-hint = Shown with your messages.
prefs-job-hint = What you do, shown in your profile.
prefs-zone-hint = Your profile shows your local time.
prefs-how = How you are notified
prefs-test = Test notification
prefs-test-hint = Check that one arrives here.
prefs-send-test = Send a test
prefs-sound-hint = For notifications, while chatty is open.
prefs-quiet = Quiet times
prefs-pause = Pause notifications
prefs-pause-hint = Mentions still collect in Activity.
prefs-pause-for = Pause for\u2026
prefs-daily-hint = A pause that repeats daily.
prefs-hours = Hours
prefs-weekend-hours = Weekend hours
prefs-to = to
prefs-weekend-hint = Separate quiet hours for those days.
prefs-all-day-hint = Stay quiet for the whole weekend.
prefs-what = What notifies you
prefs-email-missed = Email me what I missed
prefs-email-missed-hint = Mentions and direct messages, to { $address }.
prefs-email-text-hint = Show what was written in the email.
prefs-words = Highlight words
prefs-words-hint = They notify you like a mention, on all your devices.
prefs-words-add = Add a word
prefs-remove = Remove
prefs-ntfy = Ring my phone with ntfy
prefs-ntfy-url = Topic\u2019s address
prefs-ntfy-url-hint = Choose a long, random name.
prefs-ntfy-token = Access token
prefs-ntfy-token-hint = Only for a protected topic.
prefs-ntfy-text-hint = ntfy can read it, and so can anyone who knows an open topic.
prefs-ntfy-ends = This ends if your password changes, or if this device is logged out from another one.
prefs-theme-hint = Light, dark, or the same as your system.
prefs-language-hint = Also for notifications.
prefs-enter = Enter starts a new line
prefs-enter-hint = Ctrl-Enter always sends.
prefs-sso = Single sign-on
prefs-switch = Switch account
prefs-new-device = New device
prefs-new-device-hint = Log it in without typing a password.
prefs-blocked-hint = Their messages are hidden, and they can't add you to rooms. To block someone, open their profile.
prefs-blocked-none = You haven't blocked anyone.
prefs-unblock = Unblock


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

failed-change = Couldn't confirm your last change.
failed-leave = Couldn't leave the room.
failed-notifications = Couldn't change your notifications.
failed-pin = Couldn't change the pinned messages.
failed-read = Couldn't mark that as read.
failed-room = Couldn't change the room.
failed-member = Couldn't change that person's access.
failed-profile = Couldn't change your profile.
failed-conversation = Couldn't start the conversation.
failed-link = Couldn't use the link.
failed-button = Couldn't send your click to the app.
failed-schedule = Couldn't schedule your message.
failed-schedule-unsure = Couldn't confirm that your message is scheduled.
failed-cancel = Couldn't cancel the scheduled message.
failed-poll = Couldn't close the poll.
failed-preview = Couldn't remove the preview.
failed-favourite = Couldn't change your favourites.
failed-retry = Retry
question-title = Are you sure?
question-confirm = Continue
failed-command = Couldn't run the command.
failed-message = Your message to { $name } was not sent.
failed-while-typing = The link was not opened, because you started typing.
failed-show = Show
failed-message-unsure = Your message to { $name } may not have been sent.
failed-acknowledge = Couldn't acknowledge the alerts.

report-action = Report\u2026
report-title = Report this message
report-reason = What is wrong with it?
report-only-administrators = Send it only to the administrators
report-to-moderators = This room's moderators will see the message, your name and your reason.
report-to-administrators = The administrators will see this one message, even if it is private, with your name and your reason.
report-to-both = This room's moderators and the administrators will see the message, your name and your reason.
report-to-nobody = Nobody else could receive this report: there is no moderator or administrator for it, apart from you or the message's author.
report-privacy = Its author won't see the report, whatever their role.
report-includes-attached = They will also see its file or the forwarded message, even if they can't read the conversation that it is from.
report-send = Send report
report-sent = Your report was sent.
report-done = Done
report-heading = Reported message from { $author }
report-private-place = A private conversation
report-file-left-out = The report has only the file's name, because there was no space for more reported files. Once its message is deleted, the file is gone.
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


roomset-about = About
roomset-access = Access
roomset-integrations = Integrations
roomset-none = None
roomset-on = On
roomset-off = Off
roomset-details = Details
roomset-name = Name
roomset-name-effect = Spaces become hyphens.
roomset-topic-effect = Shown beside the room's name.
roomset-section = Section
roomset-section-effect = Its heading in everyone's sidebar.
roomset-sharing = Sharing
roomset-link = Link to this room
roomset-link-effect = For people who are already in the chat.
roomset-defaults-effect = New people join them automatically.
roomset-choose = Choose\u2026
roomset-retention = Retention
roomset-days = Age limit in days
roomset-days-effect = Older messages are deleted for everyone.
roomset-messages = Message limit
roomset-messages-effect = Only this many of the newest messages are kept.
roomset-retention-invalid = Enter a whole number of up to 7 digits, or leave this empty for no limit.
roomset-retention-question = Delete older messages in { $name }?
roomset-retention-action = Delete older messages
roomset-retention-warning = Messages beyond the new limit are deleted for everyone, now and from now on. This can't be undone.
roomset-retention-default = The chat's default
roomset-retention-default-effect = Removes this room's own limits, so that the chat's apply.
roomset-retention-default-action = Use the default
roomset-retention-default-warning = If the chat's limits are stricter, messages beyond them are deleted for everyone. This can't be undone.
roomset-danger = Danger zone
roomset-archive = Archive\u2026
roomset-archive-effect = Nobody can post. Its messages stay, and you can unarchive it.
roomset-delete = Delete\u2026
roomset-add = Add\u2026
roomset-invite = Invite\u2026
roomset-invite-effect = Create and revoke invitation links.
roomset-founder = founder
roomset-manage = Manage\u2026
roomset-joining = Joining
roomset-private-effect = Only members can read it, and people need an invitation.
roomset-hidden-effect = People have to know its name to find it.
roomset-hidden-warning = Everyone in this chat will be able to find the room.
roomset-turn-off = Turn off
roomset-turn-off-question = Turn off \u201C{ $setting }\u201D?
roomset-posting = Posting
roomset-moderated-effect = Everyone else can still read.
roomset-moderated-warning = People who aren't moderators will be able to post.
roomset-mentions-effect = Stops others from notifying the whole room.
roomset-mentions-warning = Any member will be able to notify the whole room.
roomset-topic-lock-effect = Otherwise any member can.
roomset-topic-lock-warning = Any member will be able to change the topic.
roomset-voiced = Voiced members
roomset-bans-title = Bans and exceptions
roomset-bans-note = By name or mask
roomset-bans = Bans
roomset-exceptions = Ban exceptions
roomset-invitations = Standing invitations
roomset-new-webhook = New webhook
roomset-admit = Allow
roomset-admit-question = Let more people in?
roomset-admit-warning = Anyone whose name matches { $masks } may then be able to join this room and read its history.
roomset-limit-warning = The current member limit will no longer stop people from joining.

room-jump-to-latest = Jump to latest
room-new = New messages
room-new-count =
    { $count ->
        [one] { $shown } new message
       *[other] { $shown } new messages
    }
room-new-since = { $messages } since { $time }
room-scheduled = { $count } scheduled
room-call-in-progress = Call in progress
room-call-minutes = Call lasted { $minutes } min
room-call-seconds = Call lasted { $seconds } s
room-call-declined = Call declined
room-call-started-by = Started by { $name }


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


search-page-close = Close search
search-page-load-failed = Search could not be loaded. Check your connection, and reload the page.
search-page-suggestions = Suggestions
search-page-recent = Recent
search-page-narrow = Narrow it down
search-page-from-hint = a person
search-page-in-hint = a room or conversation
search-page-has-hint = file, image or link
search-page-messages = Messages
search-page-files = Files
search-page-order = Order
search-page-best-match = Best match
search-page-newest = Newest
search-page-date = Date
search-page-invalid-date = This date is incomplete, or doesn't exist.
search-page-since = since { $since }
search-page-before = before { $before }
search-page-since-and-before = since { $since }, before { $before }
search-page-has = Has
search-page-file = File
search-page-image = Image
search-page-link = Link
search-page-filter = { $name }: { $value }
search-page-in-threads = In threads
search-page-in-a-thread = In a thread
search-page-messages-with = Messages with { $name }
search-page-context = Show context
search-page-open-in-room = Open in room
search-page-open-in-conversation = Open in conversation
search-page-no-files = No files found. Try other words or fewer filters.
search-page-ranking-limited = Best match covers only the newest few hundred matches. For older ones, add a filter or choose Newest.
search-page-basic = Until your server is upgraded, results are newest first and don't include other forms of a word.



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
server-withdrawn = the server can't keep up with the others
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
backups-not-set-up = Backups are not set up.
backup-too-soon = A backup was just started. Try again in a minute.
setting-operator-only = only whoever runs this chat can change { $key }
setting-invalid = { $label }: \u201C{ $value }\u201D is not valid; use { $expected }
release-registered-name = { $nick } has a password, so the name can't be released
release-online-name = { $nick } is online, so the name can't be released
presence-unknown = it is not known who is online right now; try again later
no-such-identity = there is no such imported identity
limit-identities = { $nick } has reached the limit of { $max } imported identities
administrators-only = only the owner and administrators can do that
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
room-ambiguous-private = { $reason }; use { $name } for your private room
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
external-link-in-open-chat = this invitation is for an external member; ask an administrator to turn off "Anyone can join" first
external-not-possible = you can't make yourself or an app an external member
external-forbidden = external members can't do that; ask an administrator
external-ended = your access has ended; ask an administrator to extend it
user-group-name-taken = \u201C{ $name }\u201D is taken; choose another name for the group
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
report-repeated = you have already reported this message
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
closed-name-contested = someone else created a private room with the same name during a network outage, and you are not a member of it
webhook-no-failover = Each of these URLs may be unavailable at times. Ask an administrator for one address that always works.
loss-advice-too-large = Check your monitoring system for firing alerts. Make it send fewer alerts in one request, for example with max_alerts in Alertmanager.
loss-advice-invalid = Check your monitoring system for firing alerts, and check the format of what it sends to this webhook. It must use POST.
loss-advice-stalled = A firing alert waited for that server, and was refused because it may be out of date. Check your monitoring system for firing alerts.
loss-advice-timed-out = Check your monitoring system for firing alerts, and check its network connection to this chat.
loss-advice-too-fast = Some alerts were refused, and only appear here if they are sent again. Check your monitoring system for firing alerts, and make it send fewer.
loss-advice-too-many-open = The alerts are all in this room, but some only page once others have ended. Acknowledge or resolve the open alerts.
loss-advice-unwritable = A server refused an alert or its resolution, for example because its disk was full or slow, or its clock was off. Compare this room's alerts with your monitoring system.
away-reason-invalid = the reason can't contain line breaks or control characters
search-busy = search is busy; try again
read-outdated = the messages changed while they were loading; try again
disk-unreadable = that could not be loaded; try again later
storage-unexpected = that could not be loaded; try again later
request-unsupported = this chat needs an upgrade before you can do that
too-fast = too many requests; slow down
search-misplaced-or = put a word on each side of OR
search-needs-word = enter a word to search for; punctuation is ignored
search-too-many-keys = request at most { $max } results at once
search-unknown-filter = there is no filter { $filter }; use has:file, has:image, has:link or is:thread, or put the text in quotation marks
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


health-no-quorum = { $server } can't reach a majority of the servers.
health-server-unreachable = At least one server can't reach { $server }.
health-slow = { $server } is too slow.
health-often-cut-off = { $server } keeps losing contact with at least one other server.
health-site-away = The site of { $server } has been disconnected for too long.
health-disk-nearly-full = The disk of { $server } is nearly full.
health-disk-full = The disk of { $server } is full.
health-no-space-for-files = { $server } has no space for more files.
health-files-lost = Some attachments are lost. Neither { $server } nor any other server has them.
health-files-behind = { $server } lacks files that other servers have.
health-file-limit-near = File storage is close to its limit.
health-disk-failing = Writes to the disk of { $server } fail or stall.
health-disk-damaged = Damaged data on { $server } is not repaired yet.
health-disk-rolled-back = The data of { $server } was replaced by an older copy.
health-second-cluster = { $server } has found a server that belongs to another chat.
health-log-forked = { $server } reports that a running server was probably cloned.
health-clock-wrong = The clock of { $server } may be wrong.
health-date-unconfirmed = The date on { $server } has jumped far ahead.
health-certificate-expiring = The certificate of { $server } expires soon, or has expired.
health-web-certificate-expiring = The web certificate of { $server } or its intermediate expires soon, or has expired.
health-push-rejected = A push service rejects the notifications of { $server }.
health-backup-overdue = The backups of { $server } fail, take too long, or are not set up.
health-acme-failing = { $server } can't get a web certificate.
health-uploads-failing = { $server } can't store uploads.
health-web-failing = The web app of { $server } doesn't work.
health-clients-refused = No server accepts new connections.
health-web-unreachable = At the web address of { $server }, the web app is unreachable or only partly works.
health-web-unconfirmed = It is unknown whether browsers reach { $server }.
health-own-name-uncovered = The web certificate of { $server } doesn't cover the server's own name.
health-https-mixed = The switch of HTTPS is not finished on all servers.
health-config-invalid = The configuration file of { $server } is invalid.
health-join-stuck = { $server } has not finished joining.
health-change-stuck = A change of the servers has not finished.
health-roster-conflict = The servers have split into two groups.
health-settings-differ = The settings of { $server } differ from those of the other servers.
health-upgrade-needed = { $server } needs an upgrade.
health-search-index-behind = The search index of { $server } is behind.
health-site-left-out = { $server } was left out of the restored cluster, and runs on its own.
health-old-keys = { $server } may still use keys that were replaced.
health-secret-retired = The secret of { $server } is outdated, so no server can join with it.
health-proxy-untrusted = { $server } doesn't trust its reverse proxy.
health-site-clock-ahead = The clock of { $server }, at another site, is far ahead.
health-address-unreachable = { $server } doesn't answer at its address, so clients probably can't reach it.
health-listen-failing = { $server } can't listen on at least one of its addresses.
health-files-lost-long-ago = Some attachments were lost over a week ago. Neither { $server } nor any other server has them.
health-limit-near = { $server } has nearly reached a limit.
health-memory-low = The chat is growing too large for the memory of { $server }.
health-calls-unreachable = Browsers can't reach { $server } for calls.
health-sso-failing = Single sign-on doesn't work on { $server }.
health-backup-incomplete = The last backup of { $server } lacks files.
health-backup-keys-withheld = The scheduled backups lack the new keys.
health-offsite-overdue = No server has made a recent off-site copy of a backup.
health-offsite-failing = The last off-site copy failed on { $server }.
health-backups-not-rotated = A backup folder has backups that no server will ever delete.
health-no-backups = { $server } is the only server, and has no scheduled backups.
health-site-outdated = { $server } ran an older version when it was last connected.
health-many-logs = The cluster has very many logs, probably because a server restarts often.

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
not-sent-logged-out = your password or second factor changed, the device that scheduled it was logged out, or your account was not active
external-has-no-role = an external member can't have a role or a voice
app-person-restricted = { $nick } is responsible for this app, and was removed from the room or made read-only; undo that, or replace the app
external-inviters-only = only administrators and inviters can invite external members
conversation-unknown = this server doesn't have that group conversation; start it again by choosing its members
name-has-space = that name can't contain spaces; use hyphens instead
section-invalid = a section's name can have up to { $max } characters, which must be visible
app-input-too-long = that is too much text for an app; shorten it
app-input-invalid = a value is missing or not allowed; check each field
no-such-shortcut = that app no longer offers this
app-cannot-read = that app can't read this conversation; add it to the room first
app-shortcuts-invalid = an app can have up to { $max } shortcuts
health-nobody-on-call = A webhook pages a group in which nobody can be reached.
health-paging-broken = A paging webhook doesn't work, or an alert may have been lost.
health-alert-unacknowledged = Nobody has acknowledged an alert for 30 minutes.
ntfy-url-invalid = give a topic's HTTPS address, such as https://ntfy.example.org/my-topic; a topic has up to 64 letters, digits, - and _
ntfy-host-unlisted = the ntfy server { $host } is not allowed; ask the operator to add it to the setting push.extra_hosts
ntfy-token-invalid = that is not an access token; those of ntfy start with tk_
ntfy-not-set-up = you have no working ntfy topic; set one up first
ntfy-unreachable = the server can't reach ntfy, or a proxy answers in its place; ask the operator to look up the cause in the server's log
ntfy-rejected = ntfy has rejected it; check the topic and the access token
paging-alerts-open = open alerts still page that group; acknowledge them first
paging-would-stop = that would stop the pages of the webhook { $id }; revoke it first
paging-name-in-use = the webhook { $id } still pages a removed group of that name; revoke it first
alert-not-yours = only someone who is paged, or a full member who can post here, can acknowledge an alert
acknowledgement-not-clearable = an acknowledgement can't be cleared; only the person who added it can remove it
paging-forbidden = only an administrator or one of a group's editors can make a webhook page it
limit-paging-webhooks = this chat has reached the limit of { $max } paging webhooks; revoke one
no-such-paging-webhook = no paging webhook has that ID
fallback-is-same = a group can't be its own fallback

change-ban = a ban
change-lifted-ban = the lifting of a ban
change-kick = the removal of a member
change-suspension = a suspension
change-lifted-suspension = the lifting of a suspension
change-revocation = the revocation of a login, a token or a link
change-account = a change to an account or its password
change-profile = a change to your name or profile
change-preference = a change to your preferences
change-creation = the creation of a room
change-role = a change to a member's role
change-membership = joining, leaving or adding a member
change-privacy = the change to a private room
change-access = a recent ban or change of access
change-settings = a change to the settings
change-topic = a new topic
change-pin = a change to the pinned messages
change-plan = a scheduled message or a reminder
change-vote = a vote
change-edit = an edit of a message
change-deletion = the deletion of a message
change-reaction = a reaction
change-other = another change of yours
change-in-room = { $change } in #{ $room }
change-of-user = { $change } ({ $nick })
change-lost = this was lost in a server failure, so do it again if you still want it: { $change }
messages-held-back = { $change } is not in force until your last server is back; the messages that you sent after it will only be delivered then
changes-held-back = your recent edits, deletions and reactions will only be delivered when your last server is back
earlier-writes-missing = { $server } is missing some of your recent messages or changes; if they don't arrive, run \`chatty health\`
chat-restored = the chat was restored from a backup; messages and changes made after that backup are lost
room-not-known-yet = this server lacks some recent changes; if you have just been added to { $name }, join it again when your last server is back
private-room-not-here = this server has not heard of your private room { $name } yet; try again later, or use another server. If the room was lost, create it again. Trying to create it as a public room frees the name, even if someone else has taken it
message-held-back = { $change } is not in force on this server; check who can read this before you send it again


settings-back = Back
settings-not-saved = Not saved yet
settings-discard-title = Discard your changes?
settings-discard-text = What you have typed is not saved yet.
settings-discard = Discard
settings-keep-editing = Keep editing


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
shell-blocked = blocked
shell-search = Search
shell-pins-and-files = Pins and files
shell-members-online = Members, { $count } online
shell-members-of = Members of { $name }
shell-about = About { $name }
shell-back-count = Conversations, { $shown } unread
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
shell-reload-offer = chatty was updated. Reload to use the new version. Your drafts are kept.
shell-reload-unsaved = This browser can't store your drafts. A reload would lose them, and might log you out.
shell-reload = Reload
shell-offline = You're offline. Messages, reactions, votes and reminders will be sent later.
shell-no-server = No server is available. Messages, reactions, votes and reminders will be sent later.
shell-reconnecting = Reconnecting\u2026 No server has responded for { $duration }.
shell-cut-off-problem = Your server has lost contact with the others, or can't store messages.
shell-cut-off = { $problem } You can keep writing; delivery may be delayed until this is fixed.
shell-contact-restored = You are in contact with the other servers again.
shell-site-away = No connection to { $site } since { $time }. Messages will be exchanged when it returns.
shell-health = The servers need attention.
shell-health-count =
    { $count ->
        [one] Show the problem
       *[other] Show { $count } problems
    }
shell-notify-offer = Do you want notifications for mentions and direct messages?
shell-notify-enable = Enable notifications
shell-notify-lost = Notifications have stopped on this device.
shell-notify-again = Turn on again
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
shell-view-profile = View profile
shell-add-people = Add people
shell-invite-to-room = Invite to this room
shell-add-favourite = Add to favourites
shell-remove-favourite = Remove from favourites
shell-mark-read = Mark as read
shell-defaults = Rooms for newcomers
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
shell-make-public-keyed-effect = Anyone in this chat who has its key will be able to join it and read all earlier messages.
shell-hide-room = Hide from the room directory
shell-moderated = Only moderators can post
shell-restrict-mentions = Only moderators can use @channel and @here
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
shell-blocked-hidden = Messages from people you blocked are hidden.
shell-no-files = No files have been shared here yet.
shell-older-files = Show older files
shell-show-message = Show in conversation
shell-unpin = Unpin
shell-retry = Try again
unread-title = Unread
unread-more = More unread
unread-conversations =
    { $count ->
        [one] { $count } conversation
       *[other] { $count } conversations
    }
unread-none = You've read everything.
unread-open = Open the conversation ({ $shown } unread)
section-rooms =
    { $count ->
        [one] { $count } room
       *[other] { $count } rooms
    }
offline-page = You're not connected. This may be incomplete, and some buttons need a connection.
welcome-title = Welcome to { $chat }, { $name }
welcome-trial = You own this trial chat. Here are three things to do first.
welcome-owner = You own this chat. Here are two things to do first.
welcome-close = Hide these steps
welcome-done = (done)
welcome-invite = Send your team a link to join.
welcome-password = Until you do, only this browser can sign you in.
welcome-failure = See it survive a failure
welcome-stop = This chat runs on { $count } servers. Stop one from your terminal, then send a message: the chat carries on.
welcome-start = One server is down. Start it again, and it catches up.
welcome-notified = If a problem lasts five minutes, you get a notification.
welcome-servers = Show the servers

sidebar-server-unknown = Status unknown
sidebar-filter = Filter conversations
sidebar-all = All
sidebar-unread-only = Unread only
sidebar-above = above
sidebar-below = below
sidebar-previous-or-next-unread = Previous or next unread conversation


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
push-alert-firing = Firing: { $title }
push-alert-resolved = Resolved: { $title }
push-alerts = { $count } alerts are firing. The newest: { $title }
push-alerts-hidden = Open alerts: { $count }
push-loss-too-large = Alerts may be lost: a request was too large
push-loss-invalid = Alerts may be lost: a request could not be understood
push-loss-stalled = Alerts may be lost: a server was frozen
push-loss-timed-out = Alerts may be lost: a request did not arrive in time
push-loss-too-fast = Alerts may be lost: too many arrived at once
push-loss-too-many-open = Some alerts may not page: too many are open
push-loss-unwritable = Alerts may be lost: a server could not store them
push-servers-failing = The servers need attention
push-servers-recovered = The servers are healthy again



view-restriction-invalid = That value is not valid for this restriction.
view-all-users =
    People in this chat:
    { $list }
view-you-are-owner = You now own this chat. Invite people to get started.
view-ntfy-refused = ntfy refuses your pages. Run \u201Cchatty paging ntfy\u201D with a valid topic and access token, and then \u201Cchatty paging test\u201D.
view-ntfy-turned-off = Your pages don't go to ntfy, because the operator has turned off push notifications.
view-ntfy-unreachable = Your pages don't get through to ntfy. Run \u201Cchatty paging test\u201D, and tell the operator if that fails.
view-ntfy-ended = Your pages no longer go to ntfy, because the login that set that up has ended or that ntfy server is no longer allowed. Run \u201Cchatty paging ntfy\u201D again.
view-ntfy-working = Your pages go to ntfy again.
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
view-password-changed = Password changed. Your other devices must log in again. Messages that you have scheduled must be scheduled again. Your invitation links no longer work.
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
view-mentions-cut = Only the first { $max } people that you mentioned were notified. Mention the others in another message.
view-mentions-missed = Not notified, because a message can mention at most { $max } people: { $names }. Mention them in another message.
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
view-nothing-to-acknowledge = No loaded message waits for your acknowledgement. /ack all also acknowledges older alerts.
view-alerts-acknowledged = The alerts are acknowledged.
view-alert-acknowledged = Acknowledged: { $title }
view-alerts-elsewhere = The open alerts are in { $rooms }. Go there with /join, and then type /ack all.
view-acknowledgement-failed = Your acknowledgement was not saved: { $failure }
view-acknowledgement-unsure = Your acknowledgement may not have been saved: { $failure }
view-acknowledgement-unsent = Your acknowledgement is not sent yet, because you're offline.
view-acknowledgement-unconfirmed = No server has confirmed your acknowledgement yet.
view-page-over = The alert that paged you in { $room } is no longer open.
view-open-alerts = Open alerts in { $room }: { $count }
view-pages-silenced = You are on call in { $room }, but have silenced its pages. To undo this change, type { $command }
view-pages-blocked = You are on call in { $room }, but have blocked { $nick }, which silences its pages. To unblock it, type /unignore { $nick }
view-mute-keeps-pages = You are on call in { $room }. Muting it doesn't silence its pages.
view-urgent-silences-pages = You are on call in { $room }. Its pages don't reach you while it is muted, or during do not disturb and quiet hours. To get them at all times, type /alerts urgent on.
view-unsaved = Removed from your saved messages.
view-saved = Saved for later. /saved lists your saved messages.
view-thread-followed = You follow this thread.
view-thread-unfollowed = You no longer follow this thread.
view-room-mentions-moderators = Only moderators can use @channel and @here in this room.
view-room-mentions-everyone = Everyone can use @channel and @here in this room.
view-no-thread = No thread is open.
view-offline = You're offline. Try again when you are connected.
view-command-waits = { $command } is waiting for a connection.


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
view-event-founder = { $name } changed a role: { $target } is now the founder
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
view-retention-default = the chat's default
view-retention-both = { $days }, and { $messages }
view-unnamed-room = room
view-needs-room = That only works in a room. Open one first.
view-room-renamed = { $before } was renamed to { $name }.
view-room-name-here = { $before } is called { $name } on this server.
view-thread-root-unavailable = This message is unavailable.
view-thread-root-deleted = This message was deleted.
view-room-was-deleted = the room was deleted
view-room-deleted-by = { $by } deleted the room
view-recreate-hint = You can create a new room with that name.
view-you-were-banned = { $by } banned you from { $name }
view-you-were-removed = { $by } removed you from { $name }
view-left-elsewhere = You left on another device
view-no-longer-in-room = You are no longer in this room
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
view-close-with-draft = That conversation has a draft. Send or clear it, and then close the conversation.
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
view-search-date-nonexistent = The date { $date } doesn't exist.
view-search-dates-reversed = The date in before: must be later than the date in after:.
view-search-language = en
view-search-malformed = Check your search: { $reason }.
view-search-misused-filter = You can't use - or OR with in:, from:, before: or after:.
view-search-name-missing = Write a name right after { $filter }:, without a space.
view-search-repeated-filter = You can use { $filter }: only once in a search.
view-search-server-too-old = Your server needs an upgrade before it can search for files, or with -, OR, has: or is:.
view-search-too-long = That search is too long. Use fewer words.
view-main-site = the main site
view-call-bad-offer = Calls don't work in this browser. Use Chrome, Edge or Firefox.
view-call-no-address = This server has no address for calls. Tell your administrator.
view-call-disabled = Calls have been turned off.
view-call-removed = You no longer have access to this call.
view-call-moved = You have joined the call on another device.
view-language = en
view-change-replicated = Your changes are now safely saved.
view-room-not-private-here = This server doesn\u2019t know { $name } as a private room. Anyone may be able to read what you send there now.
view-change-stored = Your change is not safely saved yet, because part of the chat is unreachable.
view-lost-in-restore = lost when the chat was restored from a backup
view-messages-lost-in-restore = The chat was restored from a backup. Messages sent here after that backup are lost.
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
view-send-disconnected = Not sent, because you are disconnected. It is saved as a draft.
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
view-help-appoint = appoint a missing moderator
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
view-app-timeout = { $name } didn't answer in time. It may have done it already, or may still do it. Check before you try again.


view-reminder = Reminder: { $text }
view-scheduled-not-sent = Your scheduled message was not sent.
view-schedule-ordinary = Only an ordinary message can be sent later.
view-scheduled-gone = That message no longer waits. It was sent, changed or cancelled meanwhile.
view-scheduled-no-conversation = Open that conversation first, or copy the text.
view-not-scheduled = Not scheduled: { $failure }. It is saved as a draft.
view-no-open-poll = There is no open poll here.
view-forward-blocked = Forwarded a message from a user you blocked
view-forward-unavailable = Forwarded a message that is private or no longer exists
view-scheduled-twice = The new version is scheduled, but the original could not be cancelled, and may have been sent. Check your scheduled messages.
view-vote-failed = Couldn't save your vote: { $failure }
view-reminder-failed = Couldn't change your reminder: { $failure }
view-remind-hint = To set a reminder, open a message's menu and choose Remind me. You can also schedule a message to yourself.
view-status-cleared = Your status is cleared.
view-status-set = Your status is set. /status clear removes it.
view-search-unknown-filter = There is no filter { $filter }:. Use in:, from:, before: or after:, or put the text in quotation marks.
view-control-needs-web = (a field that needs the web app)
view-app-unreadable = { $name } has answered, but its answer can't be shown.
view-form-unreadable = { $name } has received the form, but its answer can't be shown.
view-home-missing = { $name } has not sent its page. Try again later.
view-form-needs-web = { $name } has opened a form, which needs the web app.
view-form-changed = This form has just changed. Check it, and try again.
view-button-ambiguous = Several buttons say that. Type /click and one of these: { $labels }
`,er="en-GB",tr="en-XA",nr="abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ",rr="\xE1\u0180\xE7\xF0\xE9\u0192\u011D\u0125\xED\u0135\u0137\u013C\u0271\xF1\xF3\xFE\u01EB\u0155\u0161\u0163\xFA\u1E7D\u0175\u1E8B\xFD\u017E\xC1\u0181\xC7\xD0\xC9\u0191\u011C\u0124\xCD\u0134\u0136\u013B\u1E40\xD1\xD3\xDE\u01EA\u0154\u0160\u0162\xDA\u1E7C\u0174\u1E8A\xDD\u017D",or=t=>t.replace(/[a-z]/gi,e=>rr.charAt(nr.indexOf(e))),ir=/= *\{ *\$(?:by|name|nick|owner|server) *\}([^{\n]{6,})/g,ue=class{constructor(e,n,r=o=>o){this.locale=e;this.#t=new ce(e,{useIsolating:!1,transform:r}),this.#n=`
${n}`}locale;#t;#n;#e;format(e,n){this.#t.hasMessage(e)||this.#r(e);let r=this.#t.getMessage(e)?.value;if(!r)return;let o=[],i=this.#t.formatPattern(r,n,o);return o.length===0?i:void 0}startsWithName(e){return this.#e??=[...this.#n.matchAll(ir)].map(([,n=""])=>n),this.#e.some(n=>{let r=e.indexOf(n);return r<=0||e.slice(0,r).includes(" ")?!1:!this.#n.includes(`= ${e.slice(0,r)}${n}`)})}#r(e){let n=this.#n.indexOf(`
${e} =`);if(n<0)return;let[r=""]=this.#n.slice(n+1).split(/\n(?=[a-z])/,1);this.#t.addResource(new le(r));for(let[,o=""]of r.matchAll(/\{ *([a-z][\w-]*) *\}/g))this.#t.hasMessage(o)||this.#r(o)}},Ve=new ue(er,Lt),G=Ve;function Fo(t){t===null?G=Ve:t.locale===tr?G=new ue("el",Lt,or):G=new ue(t.locale,t.source)}function Se(){let[t=""]=G.locale.split("-");return(typeof window>"u"?[]:navigator.languages).find(n=>n.startsWith(`${t}-`))??G.locale}var Xe=(t,e)=>G.format(t,e)??Ve.format(t,e),Ae=t=>G.startsWithName(t);function x(t,e){let n=Xe(t,e);return n===void 0&&console.error(`the message ${t} or one of its arguments is missing`),n??t}f();d();function fe(t){let e={};return()=>e[Se()]??=t(Se())}var sr=fe(t=>new Intl.ListFormat(t)),ar=fe(t=>new Intl.NumberFormat(t)),cr=t=>sr().format(t),lr=t=>ar().format(t);function Ze(t){let e=["size-bytes","size-kilobytes","size-megabytes","size-gigabytes"],n=0;for(;n<e.length-1&&Math.round(t/1e3**n)>=1e3;)n+=1;let r=t/1e3**n;return x(e[n]??"",{amount:r<10?Math.round(r*10)/10:Math.round(r)})}f();d();var Ye=`\0${String(Math.random())}\0`;function ur(t,e){let n={};for(let[r,o]of Object.entries(e))n[r]=typeof o=="object"?Ye+r+Ye:o;return x(t,n).split(Ye).map((r,o)=>o%2===0?r:e[r])}f();d();f();d();var fr=864e13,dr=fe(t=>new Intl.DateTimeFormat(t,{dateStyle:"medium",timeStyle:"short"}));function Dt({code:t,args:e={}}){let n={};for(let[r,o]of Object.entries(e))if(typeof o!="object")n[r]=o;else if("bytes"in o)n[r]=Ze(o.bytes);else if("time"in o)n[r]=dr().format(Math.min(o.time,fr));else{let i=Dt(o);i!==void 0&&(n[r]=i)}return Xe(t,n)}f();d();var Je=new Map;function C(t){try{return localStorage.getItem(`chatty.${t}`)??Je.get(t)??""}catch{return Je.get(t)??""}}function k(t,e){Je.set(t,e);try{localStorage.setItem(`chatty.${t}`,e)}catch{}}function _r(t){let e=i=>i.find(([s])=>s.test(t))?.[1],n=e([[/Edg/,"Edge"],[/OPR/,"Opera"],[/Firefox|FxiOS/,"Firefox"],[/Chrom|CriOS/,"Chrome"],[/Safari/,"Safari"]]),r=e([[/Android/,"Android"],[/iPhone|iPad/,"iOS"],[/Mac/,x("device-mac")],[/Windows/,"Windows"],[/CrOS/,x("device-chromebook")],[/Linux/,"Linux"]]),o=n??x("device-unknown-browser");return r?x("device-name",{browser:o,system:r}):o}function pr(){let t=crypto.getRandomValues(new Uint8Array(3));return Array.from(t,e=>e.toString(16).padStart(2,"0")).join("")}function ui(t){addEventListener("storage",({key:e})=>{e==="chatty.name"&&t()})}function fi(){k("logged_in_at",String(Date.now()))}function di(t){addEventListener("storage",({key:e})=>{e==="chatty.logged_in_at"&&t()})}var _i={get name(){return C("name")},set name(t){k("name",t)},get device(){return C("device")||k("device",`${_r(navigator.userAgent)} (${pr()})`),C("device")},forgetDevice(){k("device","")},get logoutReason(){return C("logout_reason")},set logoutReason(t){k("logout_reason",t)},get passwordSnoozedAt(){return Number(C("password_snoozed_at"))},set passwordSnoozedAt(t){k("password_snoozed_at",String(t))},get renewalSnoozedAt(){return Number(C("renewal_snoozed_at"))},set renewalSnoozedAt(t){k("renewal_snoozed_at",String(t))},get loginHint(){return C("login_hint")},set loginHint(t){k("login_hint",t)},get servers(){return C("servers").split(" ").filter(Boolean)},set servers(t){k("servers",t.join(" "))},get pendingFullName(){return C("pending_full_name")},set pendingFullName(t){k("pending_full_name",t)},get language(){return C("language")},set language(t){k("language",t)},get theme(){let t=C("theme");return t==="light"||t==="dark"?t:"system"},set theme(t){k("theme",t),dispatchEvent(new Event("storage"))},get showsMembers(){return C("members")==="yes"},set showsMembers(t){k("members",t?"yes":"")},get breaksLineOnEnter(){return C("enter_breaks_line")==="yes"},set breaksLineOnEnter(t){k("enter_breaks_line",t?"yes":"")},get showsUnreadOnly(){return C("unread_only")==="yes"},set showsUnreadOnly(t){k("unread_only",t?"yes":"")},get collapsedSections(){return C("collapsed_sections").split(`
`).filter(Boolean)},set collapsedSections(t){k("collapsed_sections",t.join(`
`))},get recentConversations(){return C("recent_conversations").split(`
`).filter(Boolean)},set recentConversations(t){k("recent_conversations",t.join(`
`))},get recentSearches(){return C("recent_searches").split(`
`).filter(Boolean)},set recentSearches(t){k("recent_searches",t.join(`
`))},get checklist(){return C("checklist").split(`
`).filter(Boolean)},set checklist(t){k("checklist",t.join(`
`))},get recentEmoji(){return C("recent_emoji").split(" ").filter(Boolean)},set recentEmoji(t){k("recent_emoji",t.join(" "))},get skinTone(){return Number(C("skin_tone"))},set skinTone(t){k("skin_tone",String(t))},get callDevices(){return Object.fromEntries(new URLSearchParams(C("call_devices")))},set callDevices(t){let e=Object.entries(t).flatMap(([n,r])=>r===void 0?[]:[[n,r]]);k("call_devices",new URLSearchParams(e).toString())},get hasSound(){return C("sound")==="on"},set hasSound(t){k("sound",t?"on":"off")},get hasDisabledNotifications(){return C("quiet")==="yes"},set hasDisabledNotifications(t){k("quiet",t?"yes":"")},get pushOwner(){return C("push_owner")},set pushOwner(t){k("push_owner",t)},get wasSubscribed(){return C("subscribed")==="yes"},set wasSubscribed(t){k("subscribed",t?"yes":"")},get wasAskedToNotify(){return C("asked")==="yes"},set wasAskedToNotify(t){k("asked",t?"yes":"")}};f();d();var S,It,hr,K,Qe,Re,Ht,Te,$t,nt,et,Ft,de=Symbol.for("pv"),Ne={},Le=[],mr=/^m(i|n|o|s|text|space)$/,Ut=Array.isArray,rt=Le.slice,X=Object.assign;function V(t){t&&t.parentNode&&t.remove()}function gi(t,e,n){var r,o,i,s={},a=arguments.length;for(i in e)i=="key"?r=e[i]:i=="ref"&&typeof t!="function"?o=e[i]:s[i]=e[i];return a>2&&(s.children=a>3?rt.call(arguments,2):n),te(t,s,r,o,null)}function te(t,e,n,r,o){var i={type:t,props:e,key:n,ref:r,__k:null,__:null,__b:0,__e:null,__c:null,constructor:de,__v:o||++It,__i:-1,__u:0};return!o&&S.vnode&&S.vnode(i),i}function yi(){return{current:null}}function W(t){return t.children}function Pe(t,e){this.props=t,this.context=e,this.__g=0}function Z(t,e){if(e!=null){for(var n;e<t.__k.length;e++)if((n=t.__k[e])&&n.__e)return n.__e;if(typeof t.type!="function"||t.props.__P)return null}return t.__&&Z(t.__,t.__i+1)}function tt(t){(8&t.__g||(t.__g|=8,K.push(t),Re++))&&Qe==S.debounceRendering||((Qe=S.debounceRendering)||queueMicrotask)(zt)}function zt(){try{for(var t,e,n,r,o,i,s,a=1;K.length;)if(S.__k&&S.__k(),K.length>a&&K.sort(Ht),t=K.shift(),a=K.length,t&&8&t.__g&&(o=t.__P)&&(r=(e=t.__v).__e,i=[],s=[],(n=X({constructor:de},e)).__v=e.__v+1,S.vnode&&S.vnode(n),ot(o,n,e,t.__n,o.namespaceURI,32&e.__u?[r]:null,i,r||Z(e),32&e.__u,s),n.__v=e.__v,n.__.__k[n.__i]=n,Wt(i,n,s),e.__=e.__e=null,n.__e!=r))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.some(function(u){return u&&(n.__e=u.__e)})}finally{(Re=K.length)&&(Qe||queueMicrotask)(zt)}}function Bt(t,e,n,r,o,i,s,a,u,h,l){var v,p,c,b,R,A,T,w=r.__k||Le;for(Ut(e)||(e=[e]),u=gr(n,e,w,u,A=e.length),v=0;v<A;v++)(c=n.__k[v])!=null&&(p=~c.__i&&w[c.__i]||Ne,c.__i=v,T=ot(t,c,p,o,i,s,a,u,h,l),b=c.__e,(p.ref!=c.ref||8&p.__u)&&(p.ref&&it(p.ref,null,c,p),c.ref&&l.push(c.ref,c.__c||b,c)),R=R||b,!(4&c.__u)||c.__v&&u&&u==p.__e&&typeof c.type=="function"?typeof c.type=="function"&&T!==void 0?u=T:b&&(u=b.nextSibling):u=jt(c,u,t,!p.__v),p.__&&(p.__=p.__e=null),c.__u&=-21);return n.__e=R,u}function gr(t,e,n,r,o){var i,s,a,u,h,l,v,p,c,b=n.length,R=b,A=0,T=0,w=t.__k=Array(o);for(i=0;i<o;i++)(s=e[i])!=null&&typeof s!="boolean"&&typeof s!="function"?(typeof s!="object"||s.constructor===String?s=w[i]=te(null,s):Ut(s)?s=w[i]=te(W,{children:s}):s.constructor===de&&s.__b?s=w[i]=te(s.type,s.props,s.key,s.ref,s.__v):w[i]=s,u=i+A,s.__=t,s.__b=t.__b+1,a=null,~(h=s.__i=yr(s,n,u,R))&&(R--,(a=n[h])&&(a.__u|=2)),a&&a.__v?(s.__u|=16,h==u-1?A--:h==u+1?A++:h!=u&&(h>u?A--:A++,T=1)):(~h||(o>b?A--:o<b&&A++),typeof s.type!="function"&&(s.__u|=4))):w[i]=null;if(T){for(l=[],v=[],i=0;i<o;i++)if((s=w[i])&&16&s.__u){for(A=0,p=l.length;A<p;)l[c=A+p>>1]<s.__i?A=c+1:p=c;l[A]=s.__i,v[i]=A+1}for(A=l.length;i--;)v[i]&&(v[i]==A?A--:w[i].__u|=4)}if(R)for(i=0;i<b;i++)!(a=n[i])||2&a.__u||(a.__e==r&&(r=Z(a)),st(a,a));return r}function jt(t,e,n,r){var o,i,s,a,u;if(typeof t.type=="function"){if(t.props.__P)return e;if(o=t.__k)for(i=0;i<o.length;i++)(s=o[i])&&(s.__=t,e=jt(s,e,n,!1));return e}for(e&&!e.parentNode&&(e=Z(t))&&!e.parentNode&&(e=null),a=t.__e,u=e;u&&u.nodeType==8;)u=u.nextSibling;for(a!=u&&(!r&&n.moveBefore&&a.parentNode?n.moveBefore(a,e):n.insertBefore(a,e||null)),e=a;(e=e&&e.nextSibling)&&e.nodeType==8&&!e.data.startsWith("$s"););return e}function yr(t,e,n,r){var o,i=t.key,s=t.type,a=e[n],u=a&&!(2&a.__u);if(a===null&&i==null||u&&i==a.key&&s==a.type)return n;if(r>(u?1:0)){for(o=n-1;o>=0;o--)if((a=e[o])&&!(2&a.__u)&&i==a.key&&s==a.type)return o;for(o=n+1;o<e.length;o++)if((a=e[o])&&!(2&a.__u)&&i==a.key&&s==a.type)return o}return-1}function Ot(t,e,n){n==null&&(n=""),e[0]=="-"?t.setProperty(e,n):t[e]=n}function ke(t,e,n,r,o){var i,s;if(e=="style")if(typeof n=="string")t.style.cssText=n;else{if(typeof r=="string"&&(t.style.cssText=r=""),r)for(e in r)n&&e in n||Ot(t.style,e);if(n)for(e in n)r&&n[e]===r[e]||Ot(t.style,e,n[e])}else if(e[0]=="o"&&e[1]=="n")typeof n!="function"&&(n=null),(t.__e||(t.__e={}))[e]=n,n&&typeof r=="function"||(s=et[e]||(et[e]=vr(e)),(t.__a||(t.__a={}))[e]=nt,i=e!=(e=e.replace($t,"$1")),(e=e.slice(2))[0]<"a"&&(e=e.toLowerCase()),n?t.addEventListener(e,s,i):t.removeEventListener(e,s,i));else{if(o=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!="width"&&e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{return void(t[e]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&n==1?"":n)}}function vr(t){return function(e){var n=this.__e;if(n){if(n=n[t],e[Te]==null)e[Te]=nt++;else if(e[Te]<this.__a[t])return;return n(S.event?S.event(e):e)}}}function ot(t,e,n,r,o,i,s,a,u,h){var l,v,p,c,b,R,A,T,w,L,N,ie,se,Q,U,_,m,M,I=e.type;if(e.constructor!==de)return null;128&n.__u&&(u=32&n.__u,l=n.__c.__z)&&(e.__u|=u,v=i=[],l.nodeType==8?a=Ce(l,i):i.push(l),a=i[0]||a),(l=S.__b)&&l(e);e:if(typeof I=="function"){p=s.length;try{if(T=e.props,w=(l=I.prototype)&&l.render,L=(l=I.contextType)&&r[l.__c],N=l?L?L.props.value:l.__:r,(c=n.__c)?(e.__c=c,2&c.__g&&(c.__g|=1)):(w?e.__c=c=new I(T,N):(e.__c=c=new Pe(T,N),c.constructor=I,c.render=wr),L&&L.sub(c),c.state||(c.state={}),c.__n=r,c.__g|=8,c.__h=[],c.__k=[]),w&&(c.__s||(c.__s=c.state),I.getDerivedStateFromProps&&(c.__s==c.state&&(c.__s=X({},c.__s)),X(c.__s,I.getDerivedStateFromProps(T,c.__s)))),b=c.props,R=c.state,c.__v=e,n.__c){if(T!==b&&w&&!I.getDerivedStateFromProps&&c.componentWillReceiveProps&&c.componentWillReceiveProps(T,N),e.__v==n.__v&&!(8&c.__g)||!(4&c.__g)&&c.shouldComponentUpdate&&c.shouldComponentUpdate(T,c.__s,N)===!1){e.__v!=n.__v&&(c.props=T,c.state=c.__s,c.__g&=-9),e.__e=n.__e,e.__k=n.__k,e.__k.some(function(D){D&&(D.__=e)}),Le.push.apply(c.__h,c.__k),c.__k=[],c.__h.length&&s.push(c),a=Z(n);break e}c.componentWillUpdate&&c.componentWillUpdate(T,c.__s,N),w&&c.componentDidUpdate&&c.__h.push(function(){c.componentDidUpdate(b,R,A)})}else w&&!I.getDerivedStateFromProps&&c.componentWillMount&&c.componentWillMount(),w&&c.componentDidMount&&c.__h.push(c.componentDidMount);c.context=N,c.props=T,c.__P=t,c.__g&=-5,ie=S.__r,se=w?1:25;do c.__g&=-9,ie&&ie(e),l=c.render(c.props,c.state=c.__s,c.context);while(8&c.__g&&--se);w&&(Le.push.apply(c.__h,c.__k),c.__k=[]),c.state=c.__s,c.getChildContext&&(r=X({},r,c.getChildContext())),w&&n.__c&&c.getSnapshotBeforeUpdate&&(A=c.getSnapshotBeforeUpdate(b,R)),Q=l&&l.type===W&&l.key==null?l.props.children:l,T.__P&&(l=a,o=(t=T.__P).namespaceURI,u=i=null,n.props&&n.props.__P!=t&&(n.__k.some(function(D){D&&st(D,D)}),n.__k=null),a=n.__k&&Z(n,0)),a=Bt(t,Q,e,n,r,o,i,s,a,u,h),T.__P&&(e.__e=null,a=l),e.__u&=-161,v&&v.some(V),c.__h.length&&s.push(c),1&c.__g&&(c.__g&=-4)}catch(D){if(s.length=p,e.__v=null,u||i)if(D&&D.then){if(e.__u|=128|u,i){for(~(m=i.indexOf(a||void 0))||(m=i.length);(M=i[m-1])&&M.nodeType==8;)m--;for(;m<i.length;m++)if(M=i[m])if(i[m]=null,U){if(M==_)break}else{if(M.nodeType!=8)break;M.data.startsWith("$s")&&(_=Ce(U=M))}}if(!U){for(;a&&a.nodeType==8&&a.nextSibling;)a=a.nextSibling;U=a}(l=Ce(U=e.__c.__z||(e.__c.__z=U)))?(e.__e=U,a=l):e.__e=a,a=a&&a.nextSibling}else i&&i.some(V);else e.__e=n.__e;e.__k||(e.__k=n.__k||[]),e.__k.some(function(F){F&&(F.__=e)}),D&&D.then||Kt(e),(l=n.__c)&&l.__v!=e&&((e.__c=l).__v=e),S.__e(D,e,n)}}else a=e.__e=br(n.__e,e,n,r,o,i,s,u,h,t);return(l=S.diffed)&&l(e),a}function Ce(t,e){if(t&&t.nodeType==8&&t.data.startsWith("$s"))for(var n=1;t=t.nextSibling;){if(t.nodeType==8){if(t.data.startsWith("$s"))n++;else if(t.data.startsWith("/$s")&&!--n)return t}e&&e.push(t)}}function Kt(t){t&&(t.__c&&(t.__c.__g|=4),t.__k&&t.__k.some(Kt))}function Wt(t,e,n){for(var r=0;r<n.length;)it(n[r++],n[r++],n[r++]);S.__c&&S.__c(e,t),t.some(function(o){try{t=o.__h,o.__h=[],t.some(function(i){i.call(o)})}catch(i){S.__e(i,o.__v)}})}function br(t,e,n,r,o,i,s,a,u,h){var l,v,p,c,b,R,A,T,w=n.props||Ne,L=e.props,N=e.type;if(N=="svg"?o="http://www.w3.org/2000/svg":N=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),i){for(l=0;l<i.length;l++)if((b=i[l])&&(N?b.localName==N:b.nodeType==3)){t=b,i[l]=null;break}}if(!t){if(T=h.ownerDocument||document,!N)return T.createTextNode(L);t=T.createElementNS(o,N,L.is?L:h),a&&(S.__m&&S.__m(e,i),a=!1),i=null}if(N){if(h=N=="template"&&t.content||t,i=N=="textarea"&&L.defaultValue!=null?null:i&&rt.call(h.childNodes),!a&&i)for(w={},l=0;l<t.attributes.length;l++)w[(b=t.attributes[l]).name]=b.value;for(l in w)b=w[l],l=="dangerouslySetInnerHTML"?p=b:l=="children"||l in L||l=="value"&&"defaultValue"in L||l=="checked"&&"defaultChecked"in L||ke(t,l,null,b,o);for(l in L)b=L[l],l=="children"?c=b:l=="dangerouslySetInnerHTML"?v=b:l=="value"?R=b:l=="checked"?A=b:a&&typeof b!="function"||w[l]===b||ke(t,l,b,w[l],o);v?(a||p&&(v.__html==p.__html||v.__html==t.innerHTML)||(t.innerHTML=v.__html),e.__k=[]):(p&&(t.textContent=""),(N=="foreignObject"||o=="http://www.w3.org/1998/Math/MathML"&&mr.test(N))&&(o="http://www.w3.org/1999/xhtml"),Bt(h,c,e,n,r,o,i,s,i?i[0]:n.__k&&Z(n,0),a,u),i&&i.some(V)),a&&N!="textarea"||(l="value",N=="progress"&&R==null?t.removeAttribute(l):R==null||R===t[l]&&(N!="progress"||R)||ke(t,l,R,w[l],o),l="checked",A!=null&&A!=t[l]&&ke(t,l,A,w[l],o))}else w===L||a&&t.data==L||(t.data=L);return t}function it(t,e,n,r){try{typeof t=="function"?e?e.__x=t(e)||1:r&&(r=r.__c||r.__e)&&(e=r.__x)&&(r.__x=null,typeof e=="function"?e():t(null)):t.current=e}catch(o){S.__e(o,n)}}function st(t,e,n){var r,o,i,s;if(S.unmount&&S.unmount(t),!(r=t.ref)||r.current&&r.current!=t.__e||it(r,null,e,t),r=t.__c){if(r.componentWillUnmount)try{r.componentWillUnmount()}catch(a){S.__e(a,e)}r.__P=r.__n=null}if(r=t.__k)for(s=0;s<r.length;s++)r[s]&&st(r[s],e,typeof t.type!="function"||n&&!t.props.__P);n||((r=t.__c)&&(r=r.__z)&&(o=Ce(r,i=[]))&&(r==t.__e&&i.some(V),V(o),V(r)),V(t.__e)),t.__e=t.__c=t.__=null}function wr(t,e,n){return this.constructor(t,n)}function qt(t,e){var n,r,o,i;S.__&&S.__(t,e),e.nodeType==9&&(e=e.documentElement),r=(n=t&&32&t.__u)?null:e.__k,e.__k=te(W,{children:[t]}),o=[],i=[],ot(e,e.__k,r||Ne,Ne,e.namespaceURI,r?null:e.firstChild?rt.call(e.childNodes):null,o,r?r.__e:e.firstChild,n,i),Wt(o,e.__k,i),e.__k.props.children=null}function De(t){function e(n){var r,o;return this.getChildContext||(r=new Set,(o={})[e.__c]=this,this.getChildContext=function(){return o},this.shouldComponentUpdate=function(i){this.props.value!=i.value&&r.forEach(function(s){s.__g|=4,tt(s)})},this.sub=function(i){r.add(i);var s=i.componentWillUnmount;i.componentWillUnmount=function(){r.delete(i),s&&s.call(i)}}),n.children}return e.__c="__cC"+Ft++,e.__=t,e.Provider=(e.Consumer=function(n,r){return n.children(r)}).contextType=e,e}function Er(t){return t.children}function Gt(t,e){return te(Er,{__P:e,children:t})}S={__e:function(t,e,n,r){for(var o,i,s;e=e.__;)if((o=e.__c)&&(e=o.__v)&&!(1&o.__g)){o.__g|=4;try{if((s=(i=o.constructor)&&i.getDerivedStateFromError)&&o.setState(i.getDerivedStateFromError(t)),o.componentDidCatch&&(o.componentDidCatch(t,r||{}),s=1),s&&8&o.__g)return void(o.__g|=2)}catch(a){t=a}}throw Re=0,t}},It=0,hr=function(t){return t!=null&&t.constructor===de},Pe.prototype.setState=function(t,e){var n=this.__s;n&&n!=this.state||(n=this.__s=X({},this.state)),typeof t=="function"&&(t=t(X({},n),this.props)),t&&(X(n,t),this.__v&&(e&&this.__k.push(e),tt(this)))},Pe.prototype.forceUpdate=function(t){this.__v&&(this.__g|=4,t&&this.__h.push(t),tt(this))},Pe.prototype.render=W,K=[],Re=0,Ht=function(t,e){return t.__v.__b-e.__v.__b},Te=Symbol(),$t=/(PointerCapture)$|Capture$/i,nt=0,et={},Ft=0;f();d();var Mi=".edit-bar, .voice-recorder, dialog.compose[data-has-input], dialog.app-form",at;function xi(t){window.chattyBoot?.screen.remove(),at=t,Mr()}function Mr(){at&&qt(at(),document.body)}f();d();var xr=1e4,Sr=2e3,Pi=t=>t instanceof Error&&["SecurityError","TypeError","ReferenceError"].includes(t.name),ct=class extends Error{},Oe=class{#t;#n;#e=new Set;#r=new Set;#i;constructor(e){this.#t=e}async watch(e){let n=setTimeout(()=>this.#o(e,!0),xr);try{return await e}finally{clearTimeout(n),this.#o(e,!1)}}async insist(e,n){try{for(;;){try{return await this.watch(e())}catch(r){if(n(r))throw r}this.#o(e,!0),await new Promise(r=>setTimeout(r,Sr))}}finally{this.#o(e,!1)}}async insist_or_skip(e,n,r){let o=new Promise((a,u)=>{this.#n=()=>u(new ct(x("browser-no-storage")))}),i=!1;o.catch(()=>i=!0);let s=()=>{if(i)return o;let a=e();return a.then(u=>i&&r?.(u)).catch(()=>{}),Promise.race([a,o])};try{let a=this.insist(s,u=>i||n(u));return await Promise.race([a,o])}finally{this.#n=void 0,this.#o(s,!1)}}get has_unsaved(){return this.#r.size>0}set_unsaved(e,n){n?this.#r.add(e):this.#r.delete(e),this.#a()}#o(e,n){n?this.#e.add(e):this.#e.delete(e),this.#a()}#a(){let e=this.#i;this.has_unsaved?this.#i="unsaved":this.#i=this.#e.size>0?"waiting":void 0,this.#i!==e&&this.#t(this.#i,this.#n)}};f();d();function Ar(t,e){if(Object.is(t,e))return!0;if(typeof t!="object"||typeof e!="object"||t===null||e===null)return!1;let n=Object.keys(t);return n.length===Object.keys(e).length&&n.every(r=>Ar(t[r],e[r]))}f();d();f();d();var kr={home:"always",saved:"always",search:"always",unread:"always",activity:"narrow",people:"narrow",pins:"narrow",profile:"narrow",thread:"narrow",call:"always",call_with_chat:"narrow",drop_hint:"always",suggestions:"always","app-dialog":"always",card:"always",centered:"always",drawer:"always",settings:"always",switcher:"always",viewer:"always"},_e=(t,e)=>kr[t]==="always"||!e;var Vt=["admin","imported","groups","invitations","rooms","default_rooms","settings","servers","apps","audit"],Xt=["room_settings","room_members","restrictions","webhooks"],Zt={preferences:"edit_profile",edit_profile:"edit_profile",notifications:"notifications",appearance:"appearance",account:"account",second_factor:"account",devices:"devices",approve:"devices",blocked:"blocked",tokens:"tokens",app_passwords:"tokens"},Ui=t=>t in Zt,Tr=[...Vt,...Object.keys(Zt),"add_people","browse","connection","group","home_screen","invite","invite_to_room","members",...Xt,"shortcuts","status","switcher","user_groups"],Pr=["activity","people","pins","profile","saved","search","thread","unread"],zi=t=>Vt.some(e=>e===t),Bi=t=>Xt.some(e=>e===t),ji=t=>t!==void 0&&_e(t.kind,!0),Cr=t=>Tr.find(e=>e===t);function q({conversation:t,panel:e,dialog:n,viewer:r}){let o=t?"room"in t?`room/${t.room}`:`person/${t.person}`:"",i=new URLSearchParams;e&&i.set(e.kind,e.value),e?.tab&&i.set("tab",e.tab),e?.sort&&i.set("sort",e.sort),n&&i.set("dialog",n),r&&i.set("viewer",r);let s=i.toString();return`#/${o}${s&&`?${s}`}`}function Ie(t){let[,e,n]=/^#\/([^?]*)(.*)$/.exec(t)??[];if(e===void 0)return null;let[,r,o]=/^(room|person)\/([\w-]+)$/.exec(e)??[],i=new URLSearchParams(n),s=Pr.find(a=>i.has(a));return{conversation:o===void 0?void 0:r==="room"?{room:o}:{person:o},panel:s&&{kind:s,value:i.get(s)??"",tab:i.get("tab")==="files"?"files":void 0,sort:i.get("sort")==="newest"?"newest":void 0},dialog:Cr(i.get("dialog")),viewer:i.get("viewer")??void 0}}f();d();var $e=({conversation:t,panel:e})=>q({conversation:t,panel:e}),Yt=(t,e)=>t.panel?.kind===e.panel?.kind&&$e({conversation:t.conversation})===$e({conversation:e.conversation});function He(){let t=history.state;return t?.index===void 0?null:t}var Jt=()=>location.hash!==""&&!Ie(location.hash),Qt=["pointerdown","click","keydown","input","popstate"],lt=class{#t=[];#n=null;#e=null;#r=!1;#i=!1;#o=null;#a=!1;#l=[];start(e,n){let r=s=>{this.#n=null,this.#r=!0,s&&e(s)},o=()=>{this.#i=!1;let s=Ie(location.hash);if(!s||this.#h())return;let a=He()?.dialogs??0,u=()=>{for(let v of this.#t.slice(a).reverse())v();r(s)},h=this.#e?.route;h!==void 0&&q(h)!==q(s)&&this.#f(u)?this.#d(h,s):u()},i=()=>this.#o=null;this.#a=n;for(let s of Qt)addEventListener(s,i,!0);return addEventListener("popstate",o),r(Ie(location.hash)),()=>{for(let s of Qt)removeEventListener(s,i,!0);removeEventListener("popstate",o),this.#n=null,Jt()||this.clearAddress()}}open(e){location.hash=q(e)}show(e){this.#n=e,this.#u()}addDialog(e){return this.#t.push(e),this.#u(),()=>{this.#t=this.#t.filter(n=>n!==e),this.#u()}}addGuard(e){return this.#l.unshift(e),()=>{this.#l=this.#l.filter(n=>n!==e)}}whenLeaving(e){this.#f(e)||e()}dismiss(){this.#r=!0}startNavigation(){this.#o="started"}clearAddress(){history.replaceState(history.state,"",location.pathname+location.search),this.#u()}#f(e){return this.#l.some(n=>n(e))}#d(e,n){let r=He();r&&(this.#e={route:n,entry:r}),this.#s(r?"pushState":"replaceState",e,this.#c(this.#t.length))}#u(){queueMicrotask(()=>{this.#n&&!this.#i&&!Jt()&&this.#_(this.#n)})}#_(e){let[n,r,o]=[q(e),this.#t.length,He()],i=this.#r;this.#r=!1;let s=this.#e?.route;!o&&!this.#e&&this.#a&&e.conversation?(this.#s("replaceState",{},this.#c(0)),this.#s("pushState",e,this.#c(r))):o?n===location.hash&&r===o.dialogs?this.#e={route:e,entry:o}:!i&&this.#p(e)?this.#s("pushState",e,this.#c(r)):this.#s("replaceState",e,{...o,dialogs:r}):this.#s("replaceState",e,this.#c(r)),this.#o&&s&&!Yt(s,e)&&(this.#o="recorded")}#p(e){if(!this.#e)return!1;let{route:n,entry:r}=this.#e,o=this.#t.length>r.dialogs;return r.dialogs>0||this.#o==="recorded"?o:!($e(n)===r.below)&&(o||!Yt(n,e))}#c(e){if(!this.#e)return{index:0,dialogs:e,below:null};let{route:n,entry:r}=this.#e;return{index:r.index+1,dialogs:e,below:r.dialogs>0?r.below:$e(n)}}#s(e,n,r){history[e](r,"",q(n)),this.#e={route:n,entry:r}}#h(){let e=He();if(!e||!this.#e)return!1;let n=e.index<this.#e.entry.index,r=this.#t.length;if(this.#e.entry=e,!this.#n)return!1;let o=location.hash===q(this.#n)&&e.dialogs===r,i=n&&e.index>0&&e.dialogs>0&&e.dialogs>=r;return!o&&!i?!1:(this.#i=i,history.go(n?-1:1),!0)}},en=new lt;f();d();var ln,H,tn,ut=Object.is,he=0,un=[],Fe=[],O=S,nn=O.__r,rn=O.diffed,on=O.__c,sn=O.unmount;function ne(t){var e=ln++;O.__h&&O.__h(H,e,he||t),he=0;var n=H.__H||(H.__H={__:[],__h:[]});return n.__[e]||(n.__[e]={})}function re(t){return he=1,Rr(_n,t)}function Rr(t,e,n){var r,o=ne(2);return o.t=t,o.__c||(o.__=[n?n(e):_n(void 0,e),function(i){var s=(o.__N||o.__)[0],a=o.t(s,i);ut(s,a)||(o.__N=[a,o.__[1]],o.__c.setState({}))}],o.__c=H,H.__f||(H.__f=!0,H.shouldComponentUpdate=(r=H.shouldComponentUpdate,function(i,s,a){var u=this.__H;if(!u)return!0;var h=!1,l=this.props!=i;if(u.__.some(function(p){p.__N&&(h=!0,ut(p.__[0],p.__N[0])||(l=!0))}),r){var v=r.call(this,i,s,a);return h?v||l:v}return!h||l}))),o.__}function Ji(t,e){var n=ne(3);!O.__s&&dt(n.__H,e)&&(n.__P=!0,n.__=t,n.u=e,H.__H.__h.push(n))}function j(t,e){var n=ne(4);!O.__s&&dt(n.__H,e)&&(n.__P=!1,n.__=t,n.u=e,H.__h.push(n))}function me(t){return he=5,fn(function(){return{current:t}},[])}function fn(t,e){var n=ne(7);return dt(n.__H,e)&&(n.__=t(),n.__H=e),n.__}function Qi(t,e){return he=8,fn(function(){return t},e)}function ge(t){var e=H.context[t.__c],n=ne(9);return n.c=t,e?(n.__==null&&(n.__=!0,e.sub(H)),e.props.value):t.__}function es(){for(var t=ne(11),e=H.__v;!t.__;){var n=e.__c||e,r=n.__m||!e.__&&(n.__m=["P0",0]);r&&(t.__=r[0]+"-"+r[1]++),e=e.__}return t.__}function dn(t){for(var e,n=[],r=function(){try{pe(e)}catch(o){t?O.__e(o,{__:(e=e.__P)&&e.__v}):(e.__c=function(){throw o},n.push(e))}};e=Fe.shift();)r();Fe=n}function Nr(){var t;do for(dn(1);t=un.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(pe),e.__h.some(ft),e.__h=[]}catch(n){e.__h=[],O.__e(n,t.__v)}}while(Fe.length)}O.__k=dn,O.__r=function(t){nn&&nn(t);var e=t.__c,n=e.__H;n&&(H==e?e.__h=[]:(n.__h.some(pe),n.__h.some(ft)),n.__h=[],n.__.some(function(r){r.__N&&(r.__=r.__N),r.u=r.__N=void 0})),H=e,ln=0},O.diffed=function(t){rn&&rn(t);var e=t.__c;e&&e.__H&&(e.__H.__h.length&&cn(un.push(e)),e.__H.__.some(function(n){n.u&&(n.__H=n.u)})),H=null},O.__c=function(t,e){e.some(function(n){try{n.__h.some(pe),n.__h=n.__h.filter(function(r){return!r.__||ft(r)})}catch(r){n.__h=[function(){throw r}]}}),on&&on(t,e)},O.unmount=function(t){sn&&sn(t);var e,n,r=t.__c;r&&r.__H&&(r.__H.__.some(function(o){try{if(o.__P&&o.__c){if(n===void 0){for(n=t.__;n&&(!n.__c||!n.__c.__P);)n=n.__;n=n&&n.__c}o.__P=n,cn(Fe.push(o))}else pe(o)}catch(i){e=i}}),r.__H=void 0,e&&O.__e(e,r.__v))};var an=typeof requestAnimationFrame=="function";function Lr(t){var e=function(){clearTimeout(n),an&&cancelAnimationFrame(r),setTimeout(t)},n=setTimeout(e,35),r=an&&requestAnimationFrame(e)}function cn(t){t!=1&&tn==O.requestAnimationFrame||((tn=O.requestAnimationFrame)||Lr)(Nr)}function pe(t){var e=t.__c;typeof e=="function"&&(t.__c=void 0,e())}function ft(t){t.__c=t.__()}function dt(t,e){return!t||t.length!=e.length||e.some(function(n,r){return!ut(n,t[r])})}function _n(t,e){return typeof e=="function"?e(t):e}f();d();var Dr=Symbol.for("pv"),Or=0;function E(t,e,n,r,o,i){e||(e={});var s,a,u=e;if("ref"in u&&typeof t!="function")for(a in u={},e)a=="ref"?s=e[a]:u[a]=e[a];var h={type:t,props:u,key:n,ref:s,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Dr,__v:--Or,__i:-1,__u:0};return(o||i)&&(h.__source=o,h.__self=i),S.vnode&&S.vnode(h),h}f();d();var us=2e4,Ir=500,Hr=8e3,$r=100,pn={forbidden:"files-forbidden",deleted:"files-deleted",invalid:"files-invalid",incomplete:"files-incomplete",no_space:"files-no-space",disk_failed:"files-disk-failed",proxy_limit:"files-proxy-limit",proxy_refused:"files-proxy-refused",pieces_dropped:"files-pieces-dropped"},Y=class extends Error{constructor(n="unavailable"){super(x(pn[n]??"files-incomplete"));this.code=n}code};function fs(t,e){if(t===413)return new Y("proxy_limit");let n=Fr(e);return n!==void 0?new Y(n):t>=400&&t<502&&t!==408&&t!==429?new Y("proxy_refused"):new Y}function Fr(t){try{let{code:e,reason:n}=JSON.parse(t);return typeof e=="string"&&typeof n=="string"?e:void 0}catch{return}}var Ur=(t,e)=>`${t}/files/${encodeURIComponent(e)}`;async function ds(t,e){let{origins:n,ticket:r,signal:o}=t;for(let i=Ir;;i=Math.min(2*i,Hr)){let s,a=new Set,u=()=>n().find(h=>!a.has(h));for(let h=u();h!==void 0;h=u()){a.add(h);try{return o.throwIfAborted(),await e(Ur(h,r()))}catch(l){if(o.throwIfAborted(),!(l instanceof Y))throw l;l.code in pn&&(s??=l)}}if(s)throw s;await zr(i)}}var zr=t=>new Promise(e=>setTimeout(e,t)),_s=t=>t instanceof Error?t.message:String(t);function ps(t,e){let n,r=()=>{!t.aborted&&n!==void 0&&e(n),n=void 0};return o=>{n===void 0&&setTimeout(r,$r),n=o}}f();d();function ys(t){return"room"in t?`#${t.room}`:`@${t.person}`}var vs=t=>t.show({count:0,last:null}).connection;function bs(t,e,n){return new Promise(r=>{let o=t.onChange(()=>e()&&i()),i=()=>{o(),r()};n!==void 0&&setTimeout(i,n),e()&&i()})}f();d();var hn=()=>/iPhone|iPad/.test(navigator.userAgent)||navigator.userAgent.includes("Macintosh")&&navigator.maxTouchPoints>1,xs=()=>navigator.userAgent.includes("AppleWebKit")&&!navigator.userAgent.includes("Chrom"),mn=()=>"standalone"in navigator&&navigator.standalone===!0||matchMedia("(display-mode: standalone)").matches,gn=()=>hn()&&mn(),Ss=()=>isSecureContext&&hn()&&!mn(),As=()=>"WebAssembly"in window;f();d();var _t=new Set,pt=new EventTarget;function ht(t){j(()=>{let e={layer:t};return _t.add(e),pt.dispatchEvent(new Event("change")),()=>{_t.delete(e),pt.dispatchEvent(new Event("change"))}},[t])}function Ns({layer:t}){return ht(t),null}function Br({page:t,isWide:e}){let n=document.hasFocus()?"watched":"visible",r=document.visibilityState==="visible"?n:"hidden",o=[..._t].some(({layer:s})=>_e(s,e)),i=o||t!==void 0&&_e(t,e);return{timeline:i?"hidden":r,thread:t==="thread"&&!o?r:"hidden",isCovered:i}}function Ls(t,e,n){let[r,o]=re({timeline:"hidden",thread:"hidden",isCovered:!1});j(()=>{let h=[[document,"visibilitychange"],[window,"focus"],[window,"blur"],[window,"pageshow"],[pt,"change"]];for(let[l,v]of h)l.addEventListener(v,n);return()=>{for(let[l,v]of h)l.removeEventListener(v,n)}},[n]);let{timeline:i,thread:s,isCovered:a}=Br(e),u=e.hasThread&&e.page!=="thread";return j(()=>{t.setLooking([{set_covered:a},{set_thread_covered:u},{set_looking:i==="watched"||s==="watched"}]),o({timeline:i,thread:s,isCovered:a})},[t,i,s,a,u]),r}f();d();var mt=De(null);function Fs(){let t=ge(mt);if(!t)throw new Error("useNavigation needs an App above it");return t}f();d();var jr={close:"M6 6l12 12M18 6 6 18",edit:"M4 20l1-4L16 5l3 3L8 19z",inbox:"M4 13l2.5-8h11L20 13v6H4zM4 13h5l1 2.5h4l1-2.5h5",right:"M9 6l6 6-6 6",plus:"M12 5v14M5 12h14",more:"M5 12h.6M12 12h.6M19 12h.6",search:"M4 11a7 7 0 1 0 14 0 7 7 0 1 0-14 0M16 16l5 5",people:"M6 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M3 20a6.5 6.5 0 0 1 13 0M17 5a3.5 3.5 0 0 1 0 6.5M19 15q2 2 2 5",emoji:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M8.5 14.5q3.5 3.5 7 0M9 9.5v.5M15 9.5v.5",reply:"M9 7 4 12l5 5M4 12h10a6 6 0 0 1 6 6",thread:"M4 5h16v11H10l-4 4v-4H4zM8 9h8M8 12.5h5",copy:"M9 9h11v11H9zM5 15H4V4h11v1",link:"M9 15l6-6M11 7l2-2a4 4 0 0 1 6 6l-2 2M13 17l-2 2a4 4 0 0 1-6-6l2-2",pin:"M9 4h6l-1 6 4 4H6l4-4zM12 14v7",camera:"M4 8h3l2-3h6l2 3h3v11H4zM9 13a3 3 0 1 0 6 0 3 3 0 1 0-6 0",bell:"M6 16V11a6 6 0 0 1 12 0v5l2 2H4zM10 21h4",rise:"M6 12l6-6 6 6M6 19l6-6 6 6",eye:"M2 12q10-13 20 0-10 13-20 0M9.5 12a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4 8.5 8.5 0 1 0 20 14.5z",block:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M6 6l12 12",help:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M9.5 9.5a2.5 2.5 0 1 1 2.5 2.5v1.5M12 17h.1",log_out:"M10 4H5v16h5M10 12h10M16 8l4 4-4 4",bookmark:"M7 4h10v17l-5-4-5 4z",check:"M5 12.5l4.5 4.5L19 7.5",unread:"M4 7h9M4 12h16M4 17h16M17 7a1.5 1.5 0 1 0 3 0 1.5 1.5 0 1 0-3 0",urgent:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7.5V13M12 16.2v.3",trash:"M5 7h14M10 7V4h4v3M7 7l1 13h8l1-13",add_person:"M6 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M3 20a6.5 6.5 0 0 1 13 0M19 8v6M16 11h6",hash:"M9 4 7 20M17 4l-2 16M4 9h16M4 15h16",bolt:"M13 3 5 14h6l-1 7 8-11h-6z",lock:"M6 11h12v9H6zM8 11V8a4 4 0 0 1 8 0v3",star:"M12 3.5l2.6 5.6 6 .7-4.4 4.2 1.1 6-5.3-3-5.3 3 1.1-6-4.4-4.2 6-.7z",archive:"M3 5h18v4H3zM5 9v10h14V9M10 13h4",app:"M13 3L5 14h6l-1 7 9-11h-6z",home:"M4 11l8-7 8 7v9H4z",back:"M15 5l-7 7 7 7",microphone:"M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM6 11a6 6 0 0 0 12 0M12 17v4",muted:"M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM6 11a6 6 0 0 0 12 0M12 17v4M4 4l16 16",headphones:"M4 14v-2a8 8 0 0 1 16 0v2M4 14h3v6H4zM17 14h3v6h-3z",answer:"M5 4h4l2 5-2.5 1.5q1.5 3.5 5 5L15 13l5 2v4l-1 1Q5 19 4 5z",hang_up:"M3 13q9-8 18 0l-2 3-4-2v-2.5q-3-1-6 0V14l-4 2z",video:"M3 7h12v10H3zM15 11l6-3v8l-6-3",screen:"M3 5h18v12H3zM9 21h6M12 14V8M9 11l3-3 3 3",monitor:"M3 5h18v12H3zM9 21h6M12 17v4",keyboard:"M3 6h18v12H3zM7 10h.1M12 10h.1M17 10h.1M8 14h8",full_screen:"M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5",up:"M6 15l6-6 6 6",down:"M6 9l6 6 6-6",latest:"M12 5v14M6 13l6 6 6-6",stop:"M6 6h12v12H6z",play:"M8 5l11 7-11 7z",pause:"M8 5v14M16 5v14",format:"M3 18 8 6l5 12M5 14h6M21 12v6M15 15a3 3 0 1 0 6 0 3 3 0 1 0-6 0",bold:"M7 12h7a3.5 3.5 0 0 1 0 7H7V5h6a3.5 3.5 0 0 1 0 7",italic:"M10 5h8M6 19h8M14 5l-4 14",strikethrough:"M4 12h16M16.5 7C15 4 7.5 4 7.5 8.5M7.5 17c1.5 3 9 3 9-1.5",code:"M8 7l-5 5 5 5M16 7l5 5-5 5",code_block:"M3 4h18v16H3zM10 9l-3 3 3 3M14 9l3 3-3 3",quote:"M5 5v14M10 7h10M10 12h10M10 17h6",list:"M4 7h.6M4 12h.6M4 17h.6M9 7h11M9 12h11M9 17h11",numbered_list:"M4 6l2-1v5M4 14h3l-3 5h3M11 7h9M11 12h9M11 17h9",table:"M4 5h16v14H4zM4 10h16M4 14.5h16M11 5v14",language:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0h18M12 3q-8 9 0 18 8-9 0-18",file:"M6 3h8l4 4v14H6zM14 3v4h4",image:"M4 5h16v14H4zM4 16l5-5 8 8M15.5 9.5h.1",settings:"M4 7h3M12 7h8M4 17h8M17 17h3M7 7a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0M12 17a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0",server:"M4 4h16v6H4zM4 14h16v6H4zM7.5 7h.1M7.5 17h.1",calendar:"M4 6h16v14H4zM4 10h16M8 4v4M16 4v4",forward:"M14 5l7 6-7 6v-4q-7-1-11 5 1-9 11-9z",flag:"M5 21V4h13l-3 4.5 3 4.5H5",poll:"M6 20v-9M12 20V4M18 20v-6",person:"M8 8a4 4 0 1 0 8 0 4 4 0 1 0-8 0M5 21a7 6 0 0 1 14 0",info:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 11v5M12 8h.1",clock:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7v5l3 2"},ye=({name:t})=>E(Kr,{path:jr[t]});function Kr({path:t}){return E("svg",{class:"icon",viewBox:"0 0 24 24","aria-hidden":"true",children:E("path",{d:t})})}function yn({icon:t,label:e,opensDialog:n,keepsFocus:r,isPressed:o,isDisabled:i,onClick:s}){return E("button",{type:"button",class:"icon-button","aria-label":e,title:e,"aria-haspopup":n?"dialog":void 0,"aria-pressed":o,disabled:i,onMouseDown:a=>r&&a.preventDefault(),onClick:a=>s(a.currentTarget),children:E(ye,{name:t})})}f();d();f();d();function vn(t){let e=Ae(t)?t:t.charAt(0).toUpperCase()+t.slice(1);return new RegExp("\\p{Sentence_Terminal}$","u").test(e)?e:x("files-sentence",{text:e})}var Vs=(t,e)=>Ae(e)?`${t} starts-with-name`:t;var Wr=De([]),bn=0;function wn({skipsEarlier:t=!1}){let e=ge(Wr),n=ge(mt),[r]=re(t?e.at(-1)?.id??0:0),o=e.filter(({id:s})=>s>r),i=t&&o.length>0;return j(()=>{if(!i)return;let s=a=>{bn+=a,document.body.toggleAttribute("data-dialog-failure",bn>0)};return s(1),()=>s(-1)},[i]),o.map(({id:s,title:a,reason:u,can_retry:h,conversation:l})=>E("div",{class:"failure",role:"alert",children:[E(ye,{name:"urgent"}),E("p",{children:[E("b",{children:a})," ",vn(u)]}),h&&E("button",{type:"button",class:"secondary",onClick:()=>n?.act({prompt:{retry:s}}),children:x("failed-retry")}),l&&E("button",{type:"button",class:"secondary",onClick:()=>n?.go({open:l}),children:x("failed-show")}),E(yn,{icon:"close",label:x("timeline-dismiss"),onClick:()=>n?.act({prompt:{dismiss:s}})})]},s))}f();d();var qr="textarea, input:not([type=search], [type=checkbox], [type=radio], [role=combobox])",ze=new Set;function En({name:t,variant:e,beside:n,role:r,isHome:o=!1,onClose:i,children:s}){let a=me(null),u=me(!1),h=me(new Set),l=()=>[...h.current].some(p=>p.isConnected&&p.value!==""),v=me(i);return v.current=i,ht(e.split(" ")[0]),j(()=>o?void 0:en.addDialog(()=>v.current()),[o]),j(()=>{let p=a.current;if(!p)return;let c=document.activeElement;p.showModal(),ze.add(p),e==="card"&&p.focus(),n&&Vr(p,n);let b=new ResizeObserver(()=>Xr(p));return b.observe(p),()=>{b.disconnect(),ze.delete(p),p.close(),queueMicrotask(()=>{document.activeElement===document.body&&c instanceof HTMLButtonElement&&c.focus()});let{activeElement:R}=document;R instanceof HTMLTextAreaElement&&(R.blur(),R.focus())}},[]),j(()=>{document.activeElement===document.body&&a.current?.focus()}),E("dialog",{ref:a,class:`dialog ${e}`,role:r,"aria-label":t,tabIndex:-1,onCancel:p=>{p.target===p.currentTarget&&(p.preventDefault(),i())},onClose:({currentTarget:p})=>{!ze.has(p)||p.open||(Gr(p),i())},onPointerDown:p=>u.current=p.target===p.currentTarget,onClick:p=>u.current&&p.target===p.currentTarget&&!l()&&i(),onInput:({target:p,currentTarget:c})=>{p instanceof Element&&p.matches(qr)&&h.current.add(p),c.toggleAttribute("data-has-input",l())},children:[E("div",{class:"dialog-body",children:s}),E(wn,{skipsEarlier:!0}),E("button",{type:"button",class:"close","aria-label":x("app-close"),onClick:i,children:E(ye,{name:"close"})})]})}function Gr(t){let e=[...ze],n=e.slice(e.indexOf(t));for(let r of n)r.close();for(let r of n)r.showModal()}var Ue=8;function Vr(t,e){let{width:n,height:r}=t.getBoundingClientRect(),o=e.bottom+6,i=o+r+Ue<innerHeight?o:Math.max(Ue,e.top-r-6),s=Math.max(Ue,Math.min(e.left,innerWidth-n-Ue));t.style.setProperty("--top",`${String(i)}px`),t.style.setProperty("--left",`${String(s)}px`)}function Xr(t){let{width:e,height:n}=t.getBoundingClientRect();t.style.setProperty("--own-width",`${String(e)}px`),t.style.setProperty("--own-height",`${String(n)}px`)}f();d();f();d();var ve=6e4,Mn=10080*ve,Yr=105,Ea=()=>new Intl.DateTimeFormat().resolvedOptions().timeZone;function Ma(t,e){let n=new Intl.DateTimeFormat("en-GB",{timeZone:t,timeZoneName:"longOffset"}),r=s=>{let[,a="",u=0,h=0]=/GMT([+-])(\d+):(\d+)/.exec(n.format(s))??[];return(a==="-"?-1:1)*(Number(u)*60+Number(h))},o=e-e%ve,i=[[0,r(o)]];for(let s=0;s<Yr;s++){let[a,u]=[o+s*Mn,o+(s+1)*Mn],h=r(u);if(h!==i.at(-1)?.[1]){for(;u-a>ve;){let l=a+Math.floor((u-a)/ve/2)*ve;r(l)===h?u=l:a=l}i.push([u,h])}}return i.slice(0,16)}f();d();var J,Pa=new Oe(Jr);function Jr(t,e){if(J?.remove(),t!==void 0){if(J=document.createElement("p"),J.className="toast storage-notice",J.role="alert",J.textContent=t==="unsaved"?x("browser-storage-unsaved"):x("browser-storage-trouble"),e){let n=document.createElement("button");n.textContent=x("browser-storage-skip"),n.onclick=e,J.append(" ",x("browser-storage-skip-effect"),n)}document.body.append(J)}}f();d();var Be=class{#t=new Set;#n=new AbortController;get signal(){return this.#n.signal}watch(e){return this.#t.add(e),()=>this.#t.delete(e)}suspend(){if(!this.signal.aborted){this.#n.abort(new Error("the page was suspended"));for(let e of[...this.#t])e.suspended()}}resume(){if(this.signal.aborted){this.#n=new AbortController;for(let e of[...this.#t])e.resumed()}}async complete(e){for(;;){for(;this.signal.aborted;)await this.#e();let{signal:n}=this;try{return await e(n)}catch(r){if(!n.aborted)throw r}}}#e(){return new Promise(e=>{let n=this.watch({suspended:()=>{},resumed:()=>{n(),e()}})})}};function Qr(t,e){let n=new Be;return t.addEventListener("pagehide",r=>{"persisted"in r&&r.persisted&&n.suspend()}),e.addEventListener("freeze",()=>n.suspend()),t.addEventListener("pageshow",()=>n.resume()),e.addEventListener("resume",()=>n.resume()),e.addEventListener("visibilitychange",()=>{e.hidden||n.resume()}),n}var{document:xn}=globalThis,oe=xn?Qr(globalThis,xn):new Be;f();d();var yt="kept",Ha="chatty uploads",Sn=class t{#t;#n;#e;#r;#i;#o;constructor(e,n,r,o){this.#t=e,this.#n=n,this.#e=r,this.#r=o,this.#o=r.watch({suspended:()=>this.#r.close(),resumed:()=>{}})}static open(e,n="chatty",r=oe){return r.complete(async o=>new t(e,n,r,await gt(e,n,o)))}static async with(e,n,r,o=oe){let i=await gt(e,n??"chatty",o.signal),s=new t(e,n??"chatty",o,i);try{return await r(s)}finally{s.close()}}close(){this.#o(),this.#r.close()}reopen(){let e=async n=>{let r=await gt(this.#t,this.#n,n);return this.#r.close(),this.#r=r,!0};return this.#i??=this.#e.complete(e).catch(()=>!1).finally(()=>this.#i=void 0),this.#i}transact(e,n,r="relaxed"){let o=this.#e.signal;return new Promise((i,s)=>{o.throwIfAborted();let a=this.#r.transaction(yt,e,{durability:r}),u=()=>{be(a)&&s(o.reason)};o.addEventListener("abort",u),a.onabort=()=>{o.removeEventListener("abort",u),s(a.error??new Error("the transaction was aborted"))};try{let h=n(a.objectStore(yt));a.oncomplete=()=>{o.removeEventListener("abort",u),i(h)}}catch(h){throw be(a),h}})}transact_or_retry(e,n,r){return this.#e.complete(async o=>{try{return await this.transact(e,n,r)}catch(i){if(o.aborted||!await this.reopen())throw i;return this.transact(e,n,r)}})}};function be(t){try{return t?.abort(),!0}catch{return!1}}function $a(t,e){let n=t.getAllKeys(),r=t.getAll();r.onsuccess=()=>e(new Map(n.result.map((o,i)=>[o,r.result[i]])))}function Fa(t,e){try{for(let[n,r]of e)r===void 0?t.delete(n):t.put(r,n)}catch{be(t.transaction)}}function gt(t,e,n){return new Promise((r,o)=>{n.throwIfAborted();let i=t.open(e,1),s=()=>{be(i.transaction),o(n.reason)};n.addEventListener("abort",s),i.onupgradeneeded=()=>{n.aborted?be(i.transaction):i.result.createObjectStore(yt)},i.onsuccess=()=>{n.removeEventListener("abort",s),n.aborted?i.result.close():r(i.result)},i.onerror=()=>{n.removeEventListener("abort",s),o(i.error??new Error("the database can't be opened"))}})}f();d();function An(t,e,n,r){return new Promise((o,i)=>{r.throwIfAborted();let s=new AbortController;n.signal?.addEventListener("abort",()=>s.abort());let a,u=()=>{i(r.reason),s.abort(),a?.()};r.addEventListener("abort",u);let h=n.ifAvailable?n:{...n,signal:s.signal},l=t.request(e,h,p=>{if(!(p===null||r.aborted))return new Promise(c=>{a=c,o(c)})}),v=()=>{r.removeEventListener("abort",u),o(void 0)};l.then(v,v)})}function Ka(t,e,n,r=oe){return r.complete(async o=>{let i=await An(t,e,{},o);if(i===void 0)throw new Error(`the browser refused the lock "${e}"`);try{return await n(o)}finally{i()}})}async function Wa(t,e,n=oe){let r=s=>An(t,e,{ifAvailable:!0},s),o=n.complete(r);if(await o===void 0)return;let i=n.watch({suspended:()=>{},resumed:()=>{o=r(n.signal).catch(()=>{})}});return()=>{i(),o.then(s=>s?.())}}f();d();var we=()=>/Mac|iPhone|iPad/.test(navigator.userAgent),Za=()=>we()?"Control":"Alt",kn={Ctrl:"shortcuts-key-ctrl",Alt:"shortcuts-key-alt",Shift:"shortcuts-key-shift",Enter:"shortcuts-key-enter",Esc:"shortcuts-key-esc",Tab:"shortcuts-key-tab",Page:"shortcuts-key-page",Home:"shortcuts-key-home",End:"shortcuts-key-end"};function Ya(t){return(we()?t.replace("Ctrl","\u2318").replace(/Alt(?=.*↑)/,"\u2325").replace("Alt","\u2303"):t).replace(/\w+/g,n=>kn[n]?x(kn[n]):n)}var Ja=[["Ctrl K","shortcuts-jump"],["Ctrl F","shortcuts-search-messages"],["Alt I","shortcuts-activity"],["Alt A","shortcuts-next-unread-conversation"],["Alt U","shortcuts-first-unread-message"],["Alt 1\u20269","shortcuts-nth-conversation"],["Alt \u2191 \u2193","shortcuts-previous-or-next-conversation"],["Alt Shift \u2191 \u2193","sidebar-previous-or-next-unread"],["Page \u2191 \u2193","shortcuts-scroll"],["Home, End","shortcuts-oldest-or-newest"],["Alt S","shortcuts-select-message"],["Esc","shortcuts-escape"],["Enter","shortcuts-send-the-message"],["Shift Enter","shortcuts-start-a-new-line"],["Ctrl B","format-bold"],["Ctrl I","format-italic"],["Ctrl E","format-code"],["\u2191","shortcuts-edit-last-message"],["Ctrl \u2191 \u2193","shortcuts-recall"],["Tab","shortcuts-complete"]],Qa=["/help keys","/keys"];function vt({key:t,code:e}){return/^[a-z0-9]$/i.test(t)?t.toLowerCase():e.replace(/^(Key|Digit)/,"").toLowerCase()}function Tn(t){let e=vt(t);return e==="a"?"next_unread":e==="i"?"activity":e==="u"?"first_unread":e==="s"?"select_message":/^[1-9]$/.test(e)?{nth:Number(e)}:null}function ec(t,{isText:e,isEmpty:n}){let{key:r,altKey:o,shiftKey:i}=t;if(t.ctrlKey||t.metaKey){if(o||i)return null;if(vt(t)==="k")return"jump";if(vt(t)==="f"&&t.metaKey===we())return"search";if(!we()||t.metaKey)return null;let s=Tn(t);return e&&!n&&typeof s=="string"?null:s}if(t.getModifierState("AltGraph"))return null;if(o){if(r==="ArrowUp"||r==="ArrowDown"){let a=r==="ArrowUp"?-1:1;return i?{unreadBy:a}:{by:a}}if(!(we()||r==="@"||r==="#"))return Tn(t)}if(r==="Escape")return"escape";if(r==="PageUp"||r==="PageDown")return{scroll:r==="PageUp"?"page_up":"page_down"};if(n||!e){if(i&&(r==="ArrowUp"||r==="ArrowDown"))return{scroll:r==="ArrowUp"?"row_up":"row_down"};if(r==="Home")return{scroll:"oldest"};if(r==="End")return"newest"}return!e&&r.length===1&&r!==" "?"write":null}f();d();function eo({title:t,action:e,cancel:n=x("app-cancel"),children:r,onConfirm:o,onClose:i}){return Gt(E(En,{name:t,variant:"centered confirm",role:"alertdialog",onClose:i,children:[E("h2",{children:t}),E("p",{children:r}),E("div",{class:"dialog-buttons",children:[E("button",{type:"button",class:"secondary",autofocus:!0,onClick:i,children:n}),E("button",{type:"button",class:"primary danger",onClick:s=>{s.detail>1||(i(),o())},children:e})]})]}),document.body)}function cc({label:t,variant:e="warning",...n}){let[r,o]=re(!1);return E(W,{children:[E("button",{type:"button",class:e,"aria-haspopup":"dialog",onClick:()=>o(!0),children:t??`${n.action}\u2026`}),r&&E(eo,{...n,onClose:()=>o(!1)})]})}f();d();var to=6e4;async function no(t){if(!gn()||!("canShare"in navigator)||!navigator.canShare({files:[t]}))return Pn(t),"done";try{return await navigator.share({files:[t]}),"done"}catch(e){return e instanceof DOMException&&e.name==="AbortError"?"done":"needs_tap"}}async function pc(t){await no(t)==="needs_tap"&&Pn(t)}function Pn(t){let e=URL.createObjectURL(t);Object.assign(document.createElement("a"),{href:e,download:t.name}).click(),setTimeout(()=>URL.revokeObjectURL(e),to)}export{tr as a,Fo as b,Se as c,x as d,fe as e,cr as f,lr as g,Ze as h,Dt as i,ur as j,ui as k,fi as l,di as m,_i as n,S as o,hr as p,gi as q,yi as r,W as s,Pe as t,qt as u,De as v,Gt as w,Mi as x,xi as y,Mr as z,Sr as A,Pi as B,ct as C,Pa as D,oe as E,Ha as F,Sn as G,be as H,$a as I,Fa as J,An as K,Ka as L,Wa as M,Ar as N,_e as O,Zt as P,Ui as Q,zi as R,Bi as S,ji as T,Cr as U,q as V,Ie as W,en as X,we as Y,Za as Z,Ya as _,Ja as $,Qa as aa,vt as ba,ec as ca,re as da,Rr as ea,Ji as fa,j as ga,me as ha,fn as ia,Qi as ja,ge as ka,es as la,E as ma,vn as na,Vs as oa,us as pa,Y as qa,fs as ra,Ur as sa,ds as ta,zr as ua,_s as va,ps as wa,ys as xa,vs as ya,bs as za,hn as Aa,xs as Ba,mn as Ca,gn as Da,Ss as Ea,As as Fa,ht as Ga,Ns as Ha,Ls as Ia,mt as Ja,Fs as Ka,ye as La,Kr as Ma,yn as Na,Wr as Oa,wn as Pa,En as Qa,Ea as Ra,Ma as Sa,eo as Ta,cc as Ua,no as Va,pc as Wa};
