import{c as d,e as f,f as w}from"./part-chunk-Q7T2MKSN.js";d();f();d();f();d();f();d();f();d();f();d();f();d();f();d();f();d();f();var oe=class{constructor(e){this.value=e}valueOf(){return this.value}},B=class extends oe{constructor(e="???"){super(e)}toString(e){return`{${this.value}}`}},X=class extends oe{constructor(e,n={}){super(e),this.opts=n}toString(e){if(e)try{return e.memoizeIntlObject(Intl.NumberFormat,this.opts).format(this.value)}catch(n){e.reportError(n)}return this.value.toString(10)}},ie=class t extends oe{static supportsValue(e){if(typeof e=="number"||e instanceof Date)return!0;if(e instanceof oe)return t.supportsValue(e.valueOf());if("Temporal"in globalThis){let n=globalThis.Temporal;if(e instanceof n.Instant||e instanceof n.PlainDateTime||e instanceof n.PlainDate||e instanceof n.PlainMonthDay||e instanceof n.PlainTime||e instanceof n.PlainYearMonth)return!0}return!1}constructor(e,n={}){e instanceof t?(n={...e.opts,...n},e=e.value):e instanceof oe&&(e=e.valueOf()),typeof e=="object"&&"calendarId"in e&&n.calendar===void 0&&(n={...n,calendar:e.calendarId}),super(e),this.opts=n}[Symbol.toPrimitive](e){return e==="string"?this.toString():this.toNumber()}toNumber(){let e=this.value;if(typeof e=="number")return e;if(e instanceof Date)return e.getTime();if("epochMilliseconds"in e)return e.epochMilliseconds;if("toZonedDateTime"in e)return e.toZonedDateTime("UTC").epochMilliseconds;throw new TypeError("Unwrapping a non-number value as a number")}toString(e){if(e)try{return e.memoizeIntlObject(Intl.DateTimeFormat,this.opts).format(this.value)}catch(n){e.reportError(n)}return typeof this.value=="number"||this.value instanceof Date?new Date(this.value).toISOString():this.value.toString()}};var Qn=100,Pr="\u2068",Ar="\u2069";function Tr(t,e,n){if(n===e||n instanceof X&&e instanceof X&&n.value===e.value)return!0;if(e instanceof X&&typeof n=="string"){let o=t.memoizeIntlObject(Intl.PluralRules,e.opts).select(e.value);if(n===o)return!0}return!1}function eo(t,e,n){return e[n]?Ae(t,e[n].value):(t.reportError(new RangeError("No default")),new B)}function Yt(t,e){let n=[],o=Object.create(null);for(let i of e)i.type==="narg"?o[i.name]=ze(t,i.value):n.push(ze(t,i));return{positional:n,named:o}}function ze(t,e){switch(e.type){case"str":return e.value;case"num":return new X(e.value,{minimumFractionDigits:e.precision});case"var":return Cr(t,e);case"mesg":return Nr(t,e);case"term":return Lr(t,e);case"func":return Rr(t,e);case"select":return Ir(t,e);default:return new B}}function Cr(t,{name:e}){let n;if(t.params)if(Object.prototype.hasOwnProperty.call(t.params,e))n=t.params[e];else return new B(`$${e}`);else if(t.args&&Object.prototype.hasOwnProperty.call(t.args,e))n=t.args[e];else return t.reportError(new ReferenceError(`Unknown variable: $${e}`)),new B(`$${e}`);if(n instanceof oe)return n;switch(typeof n){case"string":return n;case"number":return new X(n);case"object":if(ie.supportsValue(n))return new ie(n);default:return t.reportError(new TypeError(`Variable type not supported: $${e}, ${typeof n}`)),new B(`$${e}`)}}function Nr(t,{name:e,attr:n}){let o=t.bundle._messages.get(e);if(!o)return t.reportError(new ReferenceError(`Unknown message: ${e}`)),new B(e);if(n){let i=o.attributes[n];return i?Ae(t,i):(t.reportError(new ReferenceError(`Unknown attribute: ${n}`)),new B(`${e}.${n}`))}return o.value?Ae(t,o.value):(t.reportError(new ReferenceError(`No value: ${e}`)),new B(e))}function Lr(t,{name:e,attr:n,args:o}){let i=`-${e}`,r=t.bundle._terms.get(i);if(!r)return t.reportError(new ReferenceError(`Unknown term: ${i}`)),new B(i);if(n){let c=r.attributes[n];if(c){t.params=Yt(t,o).named;let u=Ae(t,c);return t.params=null,u}return t.reportError(new ReferenceError(`Unknown attribute: ${n}`)),new B(`${i}.${n}`)}t.params=Yt(t,o).named;let s=Ae(t,r.value);return t.params=null,s}function Rr(t,{name:e,args:n}){let o=t.bundle._functions[e];if(!o)return t.reportError(new ReferenceError(`Unknown function: ${e}()`)),new B(`${e}()`);if(typeof o!="function")return t.reportError(new TypeError(`Function ${e}() is not callable`)),new B(`${e}()`);try{let i=Yt(t,n);return o(i.positional,i.named)}catch(i){return t.reportError(i),new B(`${e}()`)}}function Ir(t,{selector:e,variants:n,star:o}){let i=ze(t,e);if(i instanceof B)return eo(t,n,o);for(let r of n){let s=ze(t,r.key);if(Tr(t,i,s))return Ae(t,r.value)}return eo(t,n,o)}function Zt(t,e){if(t.dirty.has(e))return t.reportError(new RangeError("Cyclic reference")),new B;t.dirty.add(e);let n=[],o=t.bundle._useIsolating&&e.length>1;for(let i of e){if(typeof i=="string"){n.push(t.bundle._transform(i));continue}if(t.placeables++,t.placeables>Qn)throw t.dirty.delete(e),new RangeError(`Too many placeables expanded: ${t.placeables}, max allowed is ${Qn}`);o&&n.push(Pr),n.push(ze(t,i).toString(t)),o&&n.push(Ar)}return t.dirty.delete(e),n.join("")}function Ae(t,e){return typeof e=="string"?t.bundle._transform(e):Zt(t,e)}d();f();var gt=class{constructor(e,n,o){this.dirty=new WeakSet,this.params=null,this.placeables=0,this.bundle=e,this.errors=n,this.args=o}reportError(e){if(!this.errors||!(e instanceof Error))throw e;this.errors.push(e)}memoizeIntlObject(e,n){let o=this.bundle._intls.get(e);o||(o={},this.bundle._intls.set(e,o));let i=JSON.stringify(n);return o[i]||(o[i]=new e(this.bundle.locales,n)),o[i]}};d();f();function Qt(t,e){let n=Object.create(null);for(let[o,i]of Object.entries(t))e.includes(o)&&(n[o]=i.valueOf());return n}var to=["unitDisplay","currencyDisplay","useGrouping","minimumIntegerDigits","minimumFractionDigits","maximumFractionDigits","minimumSignificantDigits","maximumSignificantDigits"];function no(t,e){let n=t[0];if(n instanceof B)return new B(`NUMBER(${n.valueOf()})`);if(n instanceof X)return new X(n.valueOf(),{...n.opts,...Qt(e,to)});if(n instanceof ie)return new X(n.toNumber(),{...Qt(e,to)});throw new TypeError("Invalid argument to NUMBER")}var Or=["dateStyle","timeStyle","fractionalSecondDigits","dayPeriod","hour12","weekday","era","year","month","day","hour","minute","second","timeZoneName"];function oo(t,e){let n=t[0];if(n instanceof B)return new B(`DATETIME(${n.valueOf()})`);if(n instanceof ie||n instanceof X)return new ie(n,Qt(e,Or));throw new TypeError("Invalid argument to DATETIME")}d();f();var io=new Map;function ro(t){let e=Array.isArray(t)?t.join(" "):t,n=io.get(e);return n===void 0&&(n=new Map,io.set(e,n)),n}var He=class{constructor(e,{functions:n,useIsolating:o=!0,transform:i=r=>r}={}){this._terms=new Map,this._messages=new Map,this.locales=Array.isArray(e)?e:[e],this._functions={NUMBER:no,DATETIME:oo,...n},this._useIsolating=o,this._transform=i,this._intls=ro(e)}hasMessage(e){return this._messages.has(e)}getMessage(e){return this._messages.get(e)}addResource(e,{allowOverrides:n=!1}={}){let o=[];for(let i=0;i<e.body.length;i++){let r=e.body[i];if(r.id.startsWith("-")){if(n===!1&&this._terms.has(r.id)){o.push(new Error(`Attempt to override an existing term: "${r.id}"`));continue}this._terms.set(r.id,r)}else{if(n===!1&&this._messages.has(r.id)){o.push(new Error(`Attempt to override an existing message: "${r.id}"`));continue}this._messages.set(r.id,r)}}return o}formatPattern(e,n=null,o=null){if(typeof e=="string")return this._transform(e);let i=new gt(this,o,n);try{return Zt(i,e).toString(i)}catch(r){if(i.errors&&r instanceof Error)return i.errors.push(r),new B().toString(i);throw r}}};d();f();var en=/^(-?[a-zA-Z][\w-]*) *= */gm,so=/\.([a-zA-Z][\w-]*) *= */y,Dr=/\*?\[/y,tn=/(-?[0-9]+(?:\.([0-9]+))?)/y,Br=/([a-zA-Z][\w-]*)/y,ao=/([$-])?([a-zA-Z][\w-]*)(?:\.([a-zA-Z][\w-]*))?/y,Fr=/^[A-Z][A-Z0-9_-]*$/,_t=/([^{}\n\r]+)/y,$r=/([^\\"\n\r]*)/y,co=/\\([\\"])/y,lo=/\\u([a-fA-F0-9]{4})|\\U([a-fA-F0-9]{6})/y,Ur=/^\n+/,uo=/ +$/,jr=/ *\r?\n/g,zr=/( *)$/,Hr=/{\s*/y,fo=/\s*}/y,qr=/\[\s*/y,Wr=/\s*] */y,Vr=/\s*\(\s*/y,Kr=/\s*->\s*/y,Gr=/\s*:\s*/y,Xr=/\s*,?\s*/y,Jr=/\s+/y,qe=class{constructor(e){this.body=[],en.lastIndex=0;let n=0;for(;;){let _=en.exec(e);if(_===null)break;n=en.lastIndex;try{this.body.push(u(_[1]))}catch(k){if(k instanceof SyntaxError)continue;throw k}}function o(_){return _.lastIndex=n,_.test(e)}function i(_,k){if(e[n]===_)return n++,!0;if(k)throw new k(`Expected ${_}`);return!1}function r(_,k){if(o(_))return n=_.lastIndex,!0;if(k)throw new k(`Expected ${_.toString()}`);return!1}function s(_){_.lastIndex=n;let k=_.exec(e);if(k===null)throw new SyntaxError(`Expected ${_.toString()}`);return n=_.lastIndex,k}function c(_){return s(_)[1]}function u(_){let k=p(),R=m();if(k===null&&Object.keys(R).length===0)throw new SyntaxError("Expected message value or attributes");return{id:_,value:k,attributes:R}}function m(){let _=Object.create(null);for(;o(so);){let k=c(so),R=p();if(R===null)throw new SyntaxError("Expected attribute value");_[k]=R}return _}function p(){let _;if(o(_t)&&(_=c(_t)),e[n]==="{"||e[n]==="}")return S(_?[_]:[],1/0);let k=ee();return k?_?S([_,k],k.length):(k.value=ne(k.value,Ur),S([k],k.length)):_?ne(_,uo):null}function S(_=[],k){for(;;){if(o(_t)){_.push(c(_t));continue}if(e[n]==="{"){_.push(y());continue}if(e[n]==="}")throw new SyntaxError("Unbalanced closing brace");let Z=ee();if(Z){_.push(Z),k=Math.min(k,Z.length);continue}break}let R=_.length-1,q=_[R];typeof q=="string"&&(_[R]=ne(q,uo));let z=[];for(let Z of _)Z instanceof yt&&(Z=Z.value.slice(0,Z.value.length-k)),Z&&z.push(Z);return z}function y(){r(Hr,SyntaxError);let _=h();if(r(fo))return _;if(r(Kr)){let k=A();return r(fo,SyntaxError),{type:"select",selector:_,...k}}throw new SyntaxError("Unclosed placeable")}function h(){if(e[n]==="{")return y();if(o(ao)){let[,_,k,R=null]=s(ao);if(_==="$")return{type:"var",name:k};if(r(Vr)){let q=b();if(_==="-")return{type:"term",name:k,attr:R,args:q};if(Fr.test(k))return{type:"func",name:k,args:q};throw new SyntaxError("Function names must be all upper-case")}return _==="-"?{type:"term",name:k,attr:R,args:[]}:{type:"mesg",name:k,attr:R}}return M()}function b(){let _=[];for(;;){switch(e[n]){case")":return n++,_;case void 0:throw new SyntaxError("Unclosed argument list")}_.push(N()),r(Xr)}}function N(){let _=h();return _.type!=="mesg"?_:r(Gr)?{type:"narg",name:_.name,value:M()}:_}function A(){let _=[],k=0,R;for(;o(Dr);){i("*")&&(R=k);let q=C(),z=p();if(z===null)throw new SyntaxError("Expected variant value");_[k++]={key:q,value:z}}if(k===0)return null;if(R===void 0)throw new SyntaxError("Expected default variant");return{variants:_,star:R}}function C(){r(qr,SyntaxError);let _;return o(tn)?_=I():_={type:"str",value:c(Br)},r(Wr,SyntaxError),_}function M(){if(o(tn))return I();if(e[n]==='"')return P();throw new SyntaxError("Invalid expression")}function I(){let[,_,k=""]=s(tn),R=k.length;return{type:"num",value:parseFloat(_),precision:R}}function P(){i('"',SyntaxError);let _="";for(;;){if(_+=c($r),e[n]==="\\"){_+=G();continue}if(i('"'))return{type:"str",value:_};throw new SyntaxError("Unclosed string literal")}}function G(){if(o(co))return c(co);if(o(lo)){let[,_,k]=s(lo),R=parseInt(_||k,16);return R<=55295||57344<=R?String.fromCodePoint(R):"\uFFFD"}throw new SyntaxError("Unknown escape sequence")}function ee(){let _=n;switch(r(Jr),e[n]){case".":case"[":case"*":case"}":case void 0:return!1;case"{":return D(e.slice(_,n))}return e[n-1]===" "?D(e.slice(_,n)):!1}function ne(_,k){return _.replace(k,"")}function D(_){let k=_.replace(jr,`
`),R=zr.exec(_)[1].length;return new yt(k,R)}}},yt=class{constructor(e,n){this.value=e,this.length=n}};var po=`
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
audit-room-section-changed = { $actor } changed the section of { $room }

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
call-outgoing = Outgoing call
call-calling = Calling { $name }\u2026
call-cancel = Cancel
call-ended-declined = Your call was declined.
call-ended-unanswered = Your call wasn't answered.
call-ended-hung-up = The call has ended.
call-ended-alone = The call has ended, because nobody else was in it.
call-alone = You are alone in this call
call-alone-help = It ends in 30 seconds, unless you stay.
call-stay = Stay
call-interrupted = Reloading took you out of a call.
call-rejoin = Rejoin
call-missed = Missed call
call-unanswered = No answer
call-nobody-joined = Nobody joined
call-lasted = { $minutes } min { $seconds } s
call-own-link-slow = Your connection is too slow for video. It returns when the connection improves.
call-sharing-forbidden = Your system doesn't let this browser share the screen. Allow that in the system's privacy settings.
call-play = Turn on the sound
call-was-declined = Declined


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
scheduled-unconfirmed = A server has not confirmed this change, so the original message may still go out. If it does, it is deleted once that server is back.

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
forward-choose = Search for a person or a room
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
composer-enter-breaks-line = Enter starts a new line, and Ctrl-Enter sends
timeline-vote-pending = vote pending
timeline-reminder-pending = reminder pending
forward-no-match = Nobody and none of your rooms has that name.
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
external-in-room = { $name }, an external member, is in this room.
external-in-conversation = { $name }, an external member, is in this conversation.
external-several-here = { $count } external members are here, including { $name }.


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
name-has-space = that name can't contain spaces; use hyphens instead
section-invalid = a section's name can have up to { $max } characters, which must be visible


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
shell-offline = You're offline. Messages, reactions, votes and reminders will be sent later.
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
unread-title = Unread
unread-more = More unread
unread-more-mentions =
    { $count ->
        [one] { $count } more mention
       *[other] { $count } more mentions
    }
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
section-label = Section in everyone's sidebar
offline-page = You're offline. This may be incomplete, and some buttons need a connection.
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
welcome-watch = Watch the servers
welcome-watch-where = This works on a server's own machine, and from the networks that may monitor it.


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
view-scheduled-gone = That message no longer waits. It was sent, changed or cancelled meanwhile.
view-scheduled-no-conversation = Open that conversation first, or copy the text.
view-not-scheduled = Not scheduled: { $failure }. It is saved as a draft.
view-no-open-poll = There is no open poll here.
view-forward-unavailable = Forwarded a message that is private or no longer exists
view-scheduled-twice = The new version is scheduled, but the original could not be cancelled, and may have been sent. Check your scheduled messages.
view-vote-failed = Couldn't save your vote: { $failure }
view-reminder-failed = Couldn't change your reminder: { $failure }
view-remind-hint = To set a reminder, open a message's menu and choose Remind me. You can also schedule a message to yourself.
view-status-cleared = Your status is cleared.
view-status-set = Your status is set. /status clear removes it.
view-search-unknown-filter = There is no filter { $filter }:. Use in:, from:, before: or after:, or put the text in quotation marks.
`,Yr="en-GB",wt="en-XA",Zr="abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ",Qr="\xE1\u0180\xE7\xF0\xE9\u0192\u011D\u0125\xED\u0135\u0137\u013C\u0271\xF1\xF3\xFE\u01EB\u0155\u0161\u0163\xFA\u1E7D\u0175\u1E8B\xFD\u017E\xC1\u0181\xC7\xD0\xC9\u0191\u011C\u0124\xCD\u0134\u0136\u013B\u1E40\xD1\xD3\xDE\u01EA\u0154\u0160\u0162\xDA\u1E7C\u0174\u1E8A\xDD\u017D",es=t=>t.replace(/[a-z]/gi,e=>Qr.charAt(Zr.indexOf(e))),We=class{constructor(e,n,o=i=>i){this.locale=e;this.#e=new He(e,{useIsolating:!1,transform:o}),this.#o=`
${n}`}locale;#e;#o;format(e,n){this.#e.hasMessage(e)||this.#n(e);let o=this.#e.getMessage(e)?.value;if(!o)return;let i=[],r=this.#e.formatPattern(o,n,i);return i.length===0?r:void 0}#n(e){let n=this.#o.indexOf(`
${e} =`);if(n<0)return;let[o=""]=this.#o.slice(n+1).split(/\n(?=[a-z])/,1);this.#e.addResource(new qe(o));for(let[,i=""]of o.matchAll(/\{ *([a-z][\w-]*) *\}/g))this.#e.hasMessage(i)||this.#n(i)}},nn=new We(Yr,po),Te=nn;function ho(t){t===null?Te=nn:t.locale===wt?Te=new We("el",po,es):Te=new We(t.locale,t.source)}function Ce(){let[t=""]=Te.locale.split("-");return(typeof window>"u"?[]:navigator.languages).find(n=>n.startsWith(`${t}-`))??Te.locale}var on=(t,e)=>Te.format(t,e)??nn.format(t,e);function l(t,e){let n=on(t,e);return n===void 0&&console.error(`the message ${t} or one of its arguments is missing`),n??t}function Ve(t){let e={};return()=>e[Ce()]??=t(Ce())}var ts=Ve(t=>new Intl.ListFormat(t)),ns=Ve(t=>new Intl.NumberFormat(t)),rn=t=>ts().format(t),os=t=>ns().format(t);function sn(t){let e=["size-bytes","size-kilobytes","size-megabytes","size-gigabytes"],n=0;for(;n<e.length-1&&Math.round(t/1e3**n)>=1e3;)n+=1;let o=t/1e3**n;return l(e[n]??"",{amount:o<10?Math.round(o*10)/10:Math.round(o)})}var is=864e13,rs=Ve(t=>new Intl.DateTimeFormat(t,{dateStyle:"medium",timeStyle:"short"}));function de({code:t,args:e={}}){let n={};for(let[o,i]of Object.entries(e))if(typeof i!="object")n[o]=i;else if("bytes"in i)n[o]=sn(i.bytes);else if("time"in i)n[o]=rs().format(Math.min(i.time,is));else{let r=de(i);r!==void 0&&(n[o]=r)}return on(t,n)}d();f();var an=`\0${String(Math.random())}\0`;function j(t,e){let n={};for(let[o,i]of Object.entries(e))n[o]=typeof i=="object"?an+o+an:i;return l(t,n).split(an).map((o,i)=>i%2===0?o:e[o])}d();f();function mo(t=Promise.resolve()){"serviceWorker"in navigator&&(navigator.serviceWorker.addEventListener("message",({data:e})=>{let[n]=performance.getEntriesByType("navigation");e==="redirected"&&n?.type!=="reload"&&location.reload()}),t.then(()=>navigator.serviceWorker.register("/worker.js")).catch(()=>{}))}d();f();d();f();var Le=class{__destroy_into_raw(){let e=this.__wbg_ptr;return this.__wbg_ptr=0,go.unregister(this),e}free(){let e=this.__destroy_into_raw();g.__wbg_machine_free(e,0)}act(e,n){let o=+e,i=Se(n,g.__wbindgen_malloc,g.__wbindgen_realloc),r=F,s=g.machine_act(this.__wbg_ptr,o,i,r);if(s[1])throw vt(s[0])}adopt_outbox(e,n,o){let i=+e,r,s,c,u;try{r=fe(n,g.__wbindgen_malloc),s=F,c=fe(o,g.__wbindgen_malloc),u=F}catch(p){throw c&&g.__wbindgen_free(c,u*1,1),r&&g.__wbindgen_free(r,s*1,1),p}return g.machine_adopt_outbox(this.__wbg_ptr,i,r,s,c,u)!==0}adopt_state(e){let n=fe(e,g.__wbindgen_malloc),o=F,i=g.machine_adopt_state(this.__wbg_ptr,n,o),r;return i[0]!==0&&(r=St(i[0],i[1]).slice(),g.__wbindgen_free(i[0],i[1]*1,1)),r}affairs(){let e,n;try{let r=g.machine_affairs(this.__wbg_ptr);var o=r[0],i=r[1];if(r[3])throw o=0,i=0,vt(r[2]);return e=o,n=i,pe(o,i)}finally{g.__wbindgen_free(e,n,1)}}bytes_in(e,n,o){let i=+e,r=+n,s=fe(o,g.__wbindgen_malloc),c=F;g.machine_bytes_in(this.__wbg_ptr,i,r,s,c)}complete(e){let n=Se(e,g.__wbindgen_malloc,g.__wbindgen_realloc),o=F,i=g.machine_complete(this.__wbg_ptr,n,o);var r=as(i[0],i[1]);return g.__wbindgen_free(i[0],i[1]*4,4),r}connected(e,n){g.machine_connected(this.__wbg_ptr,e,n)}disconnected(e,n,o){let i=+e,r=+n,s=Se(o,g.__wbindgen_malloc,g.__wbindgen_realloc),c=F;g.machine_disconnected(this.__wbg_ptr,i,r,s,c)}ends(e){g.machine_ends(this.__wbg_ptr,e)}hidden(e){g.machine_hidden(this.__wbg_ptr,e)}kept(e,n){g.machine_kept(this.__wbg_ptr,e,n)}merge_drafts(e){let n=Ke(e,g.__wbindgen_malloc),o=F;g.machine_merge_drafts(this.__wbg_ptr,n,o)}constructor(e,n,o,i,r,s,c,u){let m=BigInt.asIntN(64,n),p,S,y,h,b,N,A,C,M,I,P,G,ee,ne;try{p=Ke(e,g.__wbindgen_malloc),S=F,y=fe(o,g.__wbindgen_malloc),h=F,b=fe(i,g.__wbindgen_malloc),N=F,A=xo(r)?0:Ke(r,g.__wbindgen_malloc),C=F,M=Ke(s,g.__wbindgen_malloc),I=F,P=Ke(c,g.__wbindgen_malloc),G=F,ee=Se(u,g.__wbindgen_malloc,g.__wbindgen_realloc),ne=F}catch(_){throw ee&&g.__wbindgen_free(ee,ne*1,1),P&&(g.__externref_drop_slice(P,G),g.__wbindgen_free(P,G*4,4)),M&&(g.__externref_drop_slice(M,I),g.__wbindgen_free(M,I*4,4)),A&&(g.__externref_drop_slice(A,C),g.__wbindgen_free(A,C*4,4)),b&&g.__wbindgen_free(b,N*1,1),y&&g.__wbindgen_free(y,h*1,1),p&&(g.__externref_drop_slice(p,S),g.__wbindgen_free(p,S*4,4)),_}let D=g.machine_new(p,S,m,y,h,b,N,A,C,M,I,P,G,ee,ne);if(D[2])throw vt(D[1]);return this.__wbg_ptr=D[0],go.register(this,this.__wbg_ptr,this),this}next_deadline(){let e=g.machine_next_deadline(this.__wbg_ptr);return e[0]===0?void 0:e[1]}people(){let e=g.machine_people(this.__wbg_ptr),n;return e[0]!==0&&(n=pe(e[0],e[1]),g.__wbindgen_free(e[0],e[1]*1,1)),n}poll(){return g.machine_poll(this.__wbg_ptr)}save_drafts(){g.machine_save_drafts(this.__wbg_ptr)}seen(e){g.machine_seen(this.__wbg_ptr,e)}show(e){let n,o;try{let s=Se(e,g.__wbindgen_malloc,g.__wbindgen_realloc),c=F,u=g.machine_show(this.__wbg_ptr,s,c);var i=u[0],r=u[1];if(u[3])throw i=0,r=0,vt(u[2]);return n=i,o=r,pe(i,r)}finally{g.__wbindgen_free(n,o,1)}}timeout(e){g.machine_timeout(this.__wbg_ptr,e)}unkept(e,n){let o=+e,i=Se(n,g.__wbindgen_malloc,g.__wbindgen_realloc),r=F;g.machine_unkept(this.__wbg_ptr,o,i,r)}woke(e){g.machine_woke(this.__wbg_ptr,e)}};Symbol.dispose&&(Le.prototype[Symbol.dispose]=Le.prototype.free);function yo(t){let e,n;try{let o=fe(t,g.__wbindgen_malloc),i=F,r=g.hash_file(o,i);return e=r[0],n=r[1],pe(r[0],r[1])}finally{g.__wbindgen_free(e,n,1)}}function wo(t,e,n){let o=+t,i=+e,r=fe(n,g.__wbindgen_malloc),s=F,c=g.hash_piece(o,i,r,s);var u=St(c[0],c[1]).slice();return g.__wbindgen_free(c[0],c[1]*1,1),u}function vo(t){g.setShortcodes(t)}function bo(t){g.setTranslator(t)}function ss(){return{__proto__:null,"./chatty_page_bg.js":{__proto__:null,__wbg_Error_208446807d0d1e30:function(e,n){return Error(pe(e,n))},__wbg___wbindgen_string_get_7ce8eee7fd327545:function(e,n){let o=n,i=typeof o=="string"?o:void 0;var r=xo(i)?0:Se(i,g.__wbindgen_malloc,g.__wbindgen_realloc),s=F;xt().setInt32((e>>>0)+4,s,!0),xt().setInt32((e>>>0)+0,r,!0)},__wbg___wbindgen_throw_4c88d8bf264fd984:function(e,n){throw new Error(pe(e,n))},__wbg_call_a410eb4b59ed5965:function(){return _o(function(e,n,o){return e.call(n,o)},arguments)},__wbg_call_fc92fee6137d452d:function(){return _o(function(e,n,o,i){return e.call(n,o,i)},arguments)},__wbg_error_0f03ea4f4a0dcc1f:function(e,n){console.error(pe(e,n))},__wbg_length_186163212ffe79c3:function(e){return e.length},__wbg_new_37eb45aaf5eeb820:function(){return new Array},__wbg_new_from_slice_b8daf545a41c6aa0:function(e,n){return new Uint8Array(St(e,n))},__wbg_of_e7ea0fcd535c1444:function(e,n){return Array.of(e,n)},__wbg_prototypesetcall_13162965d1fe7aa3:function(e,n,o){Uint8Array.prototype.set.call(St(e,n),o)},__wbg_push_c9f4893fc209f768:function(e,n){return e.push(n)},__wbindgen_generic_0000000000000001:function(e){return e},__wbindgen_generic_0000000000000002:function(e,n){return pe(e,n)},__wbindgen_init_externref_table:function(){let e=g.__wbindgen_externrefs;e.set(0,void 0),e.set(1024,void 0),e.set(1025,null),e.set(1026,!0),e.set(1027,!1)}}}}var go=typeof FinalizationRegistry>"u"?{register:()=>{},unregister:()=>{}}:new FinalizationRegistry(t=>g.__wbg_machine_free(t,1));function So(t){let e=g.__externref_table_alloc();return g.__wbindgen_externrefs.set(e,t),e}function as(t,e){t=t>>>0;let n=xt(),o=[];for(let i=t;i<t+4*e;i+=4)o.push(g.__wbindgen_externrefs.get(n.getUint32(i,!0)));return g.__externref_drop_slice(t,e),o}function St(t,e){return t=t>>>0,Ne().subarray(t/1,t/1+e)}var be=null;function xt(){return(be===null||be.buffer.detached===!0||be.buffer.detached===void 0&&be.buffer!==g.memory.buffer)&&(be=new DataView(g.memory.buffer)),be}function pe(t,e){return t=t>>>0,ls(Ne().subarray(t,t+e))}var Xe=null;function Ne(){return(Xe===null||Xe.byteLength===0)&&(Xe=new Uint8Array(g.memory.buffer)),Xe}function _o(t,e){try{return t.apply(this,e)}catch(n){let o=So(n);g.__wbindgen_exn_store(o)}}function xo(t){return t==null}function fe(t,e){let n=e(t.length*1,1)>>>0;return Ne().set(t,n/1),F=t.length,n}function Ke(t,e){let n=e(t.length*4,4)>>>0;for(let o=0;o<t.length;o++){let i=So(t[o]);xt().setUint32(n+4*o,i,!0)}return F=t.length,n}function Se(t,e,n){if(n===void 0){let c=Je.encode(t),u=e(c.length,1)>>>0;return Ne().subarray(u,u+c.length).set(c),F=c.length,u}let o=t.length,i=e(o,1)>>>0,r=Ne(),s=0;for(;s<o;s++){let c=t.charCodeAt(s);if(c>127)break;r[i+s]=c}if(s!==o){s!==0&&(t=t.slice(s)),i=n(i,o,o=s+t.length*3,1)>>>0;let c=Ne().subarray(i+s,i+o),u=Je.encodeInto(t,c);s+=u.written,i=n(i,o,s,1)>>>0}return F=s,i}function vt(t){let e=g.__wbindgen_externrefs.get(t);return g.__externref_table_dealloc(t),e}var bt=new TextDecoder("utf-8",{ignoreBOM:!0});bt.decode();var cs=2146435072,cn=0;function ls(t){return cn+=t.length,cn>=cs&&(bt=new TextDecoder("utf-8",{ignoreBOM:!0}),bt.decode(),cn=t.length),bt.decode(t)}var Je=new TextEncoder;"encodeInto"in Je||(Je.encodeInto=function(t,e){let n=Je.encode(t);return e.set(n),{read:t.length,written:n.length}});var F=0,us,ds,g;function fs(t,e){return ds=t,g=t.exports,us=e,be=null,Xe=null,g.__wbindgen_start(),g}async function ps(t,e){if(typeof Response=="function"&&t instanceof Response){if(!t.ok)throw new Error(`failed to fetch Wasm: ${t.status} ${t.statusText} fetching '${t.url}'`);if(typeof WebAssembly.instantiateStreaming=="function")try{return await WebAssembly.instantiateStreaming(t,e)}catch(i){if(n(t.type)&&t.headers.get("Content-Type")!=="application/wasm")console.warn("`WebAssembly.instantiateStreaming` failed because your server does not serve Wasm with `application/wasm` MIME type. Falling back to `WebAssembly.instantiate` which is slower. Original error:\n",i);else throw i}let o=await t.arrayBuffer();return await WebAssembly.instantiate(o,e)}else{let o=await WebAssembly.instantiate(t,e);return o instanceof WebAssembly.Instance?{instance:o,module:t}:o}function n(o){switch(o){case"basic":case"cors":case"default":return!0}return!1}}var Ge;async function ko(t){return g!==void 0?g:(Ge===void 0&&(Ge=hs(t),Ge.catch(()=>{Ge=void 0})),Ge)}async function hs(t){t!==void 0&&(Object.getPrototypeOf(t)===Object.prototype?{module_or_path:t}=t:console.warn("using deprecated parameters for the initialization function; pass a single object instead")),t===void 0&&(t=new URL("chatty_page_bg.wasm",import.meta.url));let e=ss();(typeof t=="string"||typeof Request=="function"&&t instanceof Request||typeof URL=="function"&&t instanceof URL)&&(t=fetch(t));let{instance:n,module:o}=await ps(await t,e);return fs(n,o)}d();f();d();f();var O,Mo,ms,he,ln,At,Po,Et,Ao,fn,un,To,Ze=Symbol.for("pv"),Tt={},Ct=[],gs=/^m(i|n|o|s|text|space)$/,Co=Array.isArray,No=Ct.slice,ke=Object.assign;function xe(t){t&&t.parentNode&&t.remove()}function Ye(t,e,n,o,i){var r={type:t,props:e,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Ze,__v:i||++Mo,__i:-1,__u:0};return!i&&O.vnode&&O.vnode(r),r}function ml(){return{current:null}}function T(t){return t.children}function Mt(t,e){this.props=t,this.context=e,this.__g=0}function Ee(t,e){if(e!=null){for(var n;e<t.__k.length;e++)if((n=t.__k[e])&&n.__e)return n.__e;if(typeof t.type!="function"||t.props.__P)return null}return t.__&&Ee(t.__,t.__i+1)}function dn(t){(8&t.__g||(t.__g|=8,he.push(t),At++))&&ln==O.debounceRendering||((ln=O.debounceRendering)||queueMicrotask)(Lo)}function Lo(){try{for(var t,e,n,o,i,r,s,c=1;he.length;)if(O.__k&&O.__k(),he.length>c&&he.sort(Po),t=he.shift(),c=he.length,t&&8&t.__g&&(i=t.__P)&&(o=(e=t.__v).__e,r=[],s=[],(n=ke({constructor:Ze},e)).__v=e.__v+1,O.vnode&&O.vnode(n),pn(i,n,e,t.__n,i.namespaceURI,32&e.__u?[o]:null,r,o||Ee(e),32&e.__u,s),n.__v=e.__v,n.__.__k[n.__i]=n,Do(r,n,s),e.__=e.__e=null,n.__e!=o))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.some(function(u){return u&&(n.__e=u.__e)})}finally{(At=he.length)&&(ln||queueMicrotask)(Lo)}}function Ro(t,e,n,o,i,r,s,c,u,m,p){var S,y,h,b,N,A,C,M=o.__k||Ct;for(Co(e)||(e=[e]),u=_s(n,e,M,u,A=e.length),S=0;S<A;S++)(h=n.__k[S])!=null&&(y=~h.__i&&M[h.__i]||Tt,h.__i=S,C=pn(t,h,y,i,r,s,c,u,m,p),b=h.__e,(y.ref!=h.ref||8&y.__u)&&(y.ref&&hn(y.ref,null,h,y),h.ref&&p.push(h.ref,h.__c||b,h)),N=N||b,!(4&h.__u)||h.__v&&u&&u==y.__e&&typeof h.type=="function"?typeof h.type=="function"&&C!==void 0?u=C:b&&(u=b.nextSibling):u=Io(h,u,t,!y.__v),y.__&&(y.__=y.__e=null),h.__u&=-21);return n.__e=N,u}function _s(t,e,n,o,i){var r,s,c,u,m,p,S,y,h,b=n.length,N=b,A=0,C=0,M=t.__k=Array(i);for(r=0;r<i;r++)(s=e[r])!=null&&typeof s!="boolean"&&typeof s!="function"?(typeof s!="object"||s.constructor===String?s=M[r]=Ye(null,s):Co(s)?s=M[r]=Ye(T,{children:s}):s.constructor===Ze&&s.__b?s=M[r]=Ye(s.type,s.props,s.key,s.ref,s.__v):M[r]=s,u=r+A,s.__=t,s.__b=t.__b+1,c=null,~(m=s.__i=ys(s,n,u,N))&&(N--,(c=n[m])&&(c.__u|=2)),c&&c.__v?(s.__u|=16,m==u-1?A--:m==u+1?A++:m!=u&&(m>u?A--:A++,C=1)):(~m||(i>b?A--:i<b&&A++),typeof s.type!="function"&&(s.__u|=4))):M[r]=null;if(C){for(p=[],S=[],r=0;r<i;r++)if((s=M[r])&&16&s.__u){for(A=0,y=p.length;A<y;)p[h=A+y>>1]<s.__i?A=h+1:y=h;p[A]=s.__i,S[r]=A+1}for(A=p.length;r--;)S[r]&&(S[r]==A?A--:M[r].__u|=4)}if(N)for(r=0;r<b;r++)!(c=n[r])||2&c.__u||(c.__e==o&&(o=Ee(c)),mn(c,c));return o}function Io(t,e,n,o){var i,r,s,c,u;if(typeof t.type=="function"){if(t.props.__P)return e;if(i=t.__k)for(r=0;r<i.length;r++)(s=i[r])&&(s.__=t,e=Io(s,e,n,!1));return e}for(e&&!e.parentNode&&(e=Ee(t))&&!e.parentNode&&(e=null),c=t.__e,u=e;u&&u.nodeType==8;)u=u.nextSibling;for(c!=u&&(!o&&n.moveBefore&&c.parentNode?n.moveBefore(c,e):n.insertBefore(c,e||null)),e=c;(e=e&&e.nextSibling)&&e.nodeType==8&&!e.data.startsWith("$s"););return e}function ys(t,e,n,o){var i,r=t.key,s=t.type,c=e[n],u=c&&!(2&c.__u);if(c===null&&r==null||u&&r==c.key&&s==c.type)return n;if(o>(u?1:0)){for(i=n-1;i>=0;i--)if((c=e[i])&&!(2&c.__u)&&r==c.key&&s==c.type)return i;for(i=n+1;i<e.length;i++)if((c=e[i])&&!(2&c.__u)&&r==c.key&&s==c.type)return i}return-1}function Eo(t,e,n){n==null&&(n=""),e[0]=="-"?t.setProperty(e,n):t[e]=n}function kt(t,e,n,o,i){var r,s;if(e=="style")if(typeof n=="string")t.style.cssText=n;else{if(typeof o=="string"&&(t.style.cssText=o=""),o)for(e in o)n&&e in n||Eo(t.style,e);if(n)for(e in n)o&&n[e]===o[e]||Eo(t.style,e,n[e])}else if(e[0]=="o"&&e[1]=="n")typeof n!="function"&&(n=null),(t.__e||(t.__e={}))[e]=n,n&&typeof o=="function"||(s=un[e]||(un[e]=ws(e)),(t.__a||(t.__a={}))[e]=fn,r=e!=(e=e.replace(Ao,"$1")),(e=e.slice(2))[0]<"a"&&(e=e.toLowerCase()),n?t.addEventListener(e,s,r):t.removeEventListener(e,s,r));else{if(i=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!="width"&&e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{return void(t[e]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&n==1?"":n)}}function ws(t){return function(e){var n=this.__e;if(n){if(n=n[t],e[Et]==null)e[Et]=fn++;else if(e[Et]<this.__a[t])return;return n(O.event?O.event(e):e)}}}function pn(t,e,n,o,i,r,s,c,u,m){var p,S,y,h,b,N,A,C,M,I,P,G,ee,ne,D,_,k,R,q=e.type;if(e.constructor!==Ze)return null;128&n.__u&&(u=32&n.__u,p=n.__c.__z)&&(e.__u|=u,S=r=[],p.nodeType==8?c=Pt(p,r):r.push(p),c=r[0]||c),(p=O.__b)&&p(e);e:if(typeof q=="function"){y=s.length;try{if(C=e.props,M=(p=q.prototype)&&p.render,I=(p=q.contextType)&&o[p.__c],P=p?I?I.props.value:p.__:o,(h=n.__c)?(e.__c=h,2&h.__g&&(h.__g|=1)):(M?e.__c=h=new q(C,P):(e.__c=h=new Mt(C,P),h.constructor=q,h.render=bs),I&&I.sub(h),h.state||(h.state={}),h.__n=o,h.__g|=8,h.__h=[],h.__k=[]),M&&(h.__s||(h.__s=h.state),q.getDerivedStateFromProps&&(h.__s==h.state&&(h.__s=ke({},h.__s)),ke(h.__s,q.getDerivedStateFromProps(C,h.__s)))),b=h.props,N=h.state,h.__v=e,n.__c){if(C!==b&&M&&!q.getDerivedStateFromProps&&h.componentWillReceiveProps&&h.componentWillReceiveProps(C,P),e.__v==n.__v&&!(8&h.__g)||!(4&h.__g)&&h.shouldComponentUpdate&&h.shouldComponentUpdate(C,h.__s,P)===!1){e.__v!=n.__v&&(h.props=C,h.state=h.__s,h.__g&=-9),e.__e=n.__e,e.__k=n.__k,e.__k.some(function(z){z&&(z.__=e)}),Ct.push.apply(h.__h,h.__k),h.__k=[],h.__h.length&&s.push(h),c=Ee(n);break e}h.componentWillUpdate&&h.componentWillUpdate(C,h.__s,P),M&&h.componentDidUpdate&&h.__h.push(function(){h.componentDidUpdate(b,N,A)})}else M&&!q.getDerivedStateFromProps&&h.componentWillMount&&h.componentWillMount(),M&&h.componentDidMount&&h.__h.push(h.componentDidMount);h.context=P,h.props=C,h.__P=t,h.__g&=-5,G=O.__r,ee=M?1:25;do h.__g&=-9,G&&G(e),p=h.render(h.props,h.state=h.__s,h.context);while(8&h.__g&&--ee);M&&(Ct.push.apply(h.__h,h.__k),h.__k=[]),h.state=h.__s,h.getChildContext&&(o=ke({},o,h.getChildContext())),M&&n.__c&&h.getSnapshotBeforeUpdate&&(A=h.getSnapshotBeforeUpdate(b,N)),ne=p&&p.type===T&&p.key==null?p.props.children:p,C.__P&&(p=c,i=(t=C.__P).namespaceURI,u=r=null,n.props&&n.props.__P!=t&&(n.__k.some(function(z){z&&mn(z,z)}),n.__k=null),c=n.__k&&Ee(n,0)),c=Ro(t,ne,e,n,o,i,r,s,c,u,m),C.__P&&(e.__e=null,c=p),e.__u&=-161,S&&S.some(xe),h.__h.length&&s.push(h),1&h.__g&&(h.__g&=-4)}catch(z){if(s.length=y,e.__v=null,u||r)if(z&&z.then){if(e.__u|=128|u,r){for(~(k=r.indexOf(c||void 0))||(k=r.length);(R=r[k-1])&&R.nodeType==8;)k--;for(;k<r.length;k++)if(R=r[k])if(r[k]=null,D){if(R==_)break}else{if(R.nodeType!=8)break;R.data.startsWith("$s")&&(_=Pt(D=R))}}if(!D){for(;c&&c.nodeType==8&&c.nextSibling;)c=c.nextSibling;D=c}(p=Pt(D=e.__c.__z||(e.__c.__z=D)))?(e.__e=D,c=p):e.__e=c,c=c&&c.nextSibling}else r&&r.some(xe);else e.__e=n.__e;e.__k||(e.__k=n.__k||[]),e.__k.some(function(Z){Z&&(Z.__=e)}),z&&z.then||Oo(e),(p=n.__c)&&p.__v!=e&&((e.__c=p).__v=e),O.__e(z,e,n)}}else c=e.__e=vs(n.__e,e,n,o,i,r,s,u,m,t);return(p=O.diffed)&&p(e),c}function Pt(t,e){if(t&&t.nodeType==8&&t.data.startsWith("$s"))for(var n=1;t=t.nextSibling;){if(t.nodeType==8){if(t.data.startsWith("$s"))n++;else if(t.data.startsWith("/$s")&&!--n)return t}e&&e.push(t)}}function Oo(t){t&&(t.__c&&(t.__c.__g|=4),t.__k&&t.__k.some(Oo))}function Do(t,e,n){for(var o=0;o<n.length;)hn(n[o++],n[o++],n[o++]);O.__c&&O.__c(e,t),t.some(function(i){try{t=i.__h,i.__h=[],t.some(function(r){r.call(i)})}catch(r){O.__e(r,i.__v)}})}function vs(t,e,n,o,i,r,s,c,u,m){var p,S,y,h,b,N,A,C,M=n.props||Tt,I=e.props,P=e.type;if(P=="svg"?i="http://www.w3.org/2000/svg":P=="math"?i="http://www.w3.org/1998/Math/MathML":i||(i="http://www.w3.org/1999/xhtml"),r){for(p=0;p<r.length;p++)if((b=r[p])&&(P?b.localName==P:b.nodeType==3)){t=b,r[p]=null;break}}if(!t){if(C=m.ownerDocument||document,!P)return C.createTextNode(I);t=C.createElementNS(i,P,I.is?I:m),c&&(O.__m&&O.__m(e,r),c=!1),r=null}if(P){if(m=P=="template"&&t.content||t,r=P=="textarea"&&I.defaultValue!=null?null:r&&No.call(m.childNodes),!c&&r)for(M={},p=0;p<t.attributes.length;p++)M[(b=t.attributes[p]).name]=b.value;for(p in M)b=M[p],p=="dangerouslySetInnerHTML"?y=b:p=="children"||p in I||p=="value"&&"defaultValue"in I||p=="checked"&&"defaultChecked"in I||kt(t,p,null,b,i);for(p in I)b=I[p],p=="children"?h=b:p=="dangerouslySetInnerHTML"?S=b:p=="value"?N=b:p=="checked"?A=b:c&&typeof b!="function"||M[p]===b||kt(t,p,b,M[p],i);S?(c||y&&(S.__html==y.__html||S.__html==t.innerHTML)||(t.innerHTML=S.__html),e.__k=[]):(y&&(t.textContent=""),(P=="foreignObject"||i=="http://www.w3.org/1998/Math/MathML"&&gs.test(P))&&(i="http://www.w3.org/1999/xhtml"),Ro(m,h,e,n,o,i,r,s,r?r[0]:n.__k&&Ee(n,0),c,u),r&&r.some(xe)),c&&P!="textarea"||(p="value",P=="progress"&&N==null?t.removeAttribute(p):N==null||N===t[p]&&(P!="progress"||N)||kt(t,p,N,M[p],i),p="checked",A!=null&&A!=t[p]&&kt(t,p,A,M[p],i))}else M===I||c&&t.data==I||(t.data=I);return t}function hn(t,e,n,o){try{typeof t=="function"?e?e.__x=t(e)||1:o&&(o=o.__c||o.__e)&&(e=o.__x)&&(o.__x=null,typeof e=="function"?e():t(null)):t.current=e}catch(i){O.__e(i,n)}}function mn(t,e,n){var o,i,r,s;if(O.unmount&&O.unmount(t),!(o=t.ref)||o.current&&o.current!=t.__e||hn(o,null,e,t),o=t.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(c){O.__e(c,e)}o.__P=o.__n=null}if(o=t.__k)for(s=0;s<o.length;s++)o[s]&&mn(o[s],e,typeof t.type!="function"||n&&!t.props.__P);n||((o=t.__c)&&(o=o.__z)&&(i=Pt(o,r=[]))&&(o==t.__e&&r.some(xe),xe(i),xe(o)),xe(t.__e)),t.__e=t.__c=t.__=null}function bs(t,e,n){return this.constructor(t,n)}function Bo(t,e){var n,o,i,r;O.__&&O.__(t,e),e.nodeType==9&&(e=e.documentElement),o=(n=t&&32&t.__u)?null:e.__k,e.__k=Ye(T,{children:[t]}),i=[],r=[],pn(e,e.__k,o||Tt,Tt,e.namespaceURI,o?null:e.firstChild?No.call(e.childNodes):null,i,o?o.__e:e.firstChild,n,r),Do(i,e.__k,r),e.__k.props.children=null}function Nt(t){function e(n){var o,i;return this.getChildContext||(o=new Set,(i={})[e.__c]=this,this.getChildContext=function(){return i},this.shouldComponentUpdate=function(r){this.props.value!=r.value&&o.forEach(function(s){s.__g|=4,dn(s)})},this.sub=function(r){o.add(r);var s=r.componentWillUnmount;r.componentWillUnmount=function(){o.delete(r),s&&s.call(r)}}),n.children}return e.__c="__cC"+To++,e.__=t,e.Provider=(e.Consumer=function(n,o){return n.children(o)}).contextType=e,e}function Ss(t){return t.children}function Fo(t,e){return Ye(Ss,{__P:e,children:t})}O={__e:function(t,e,n,o){for(var i,r,s;e=e.__;)if((i=e.__c)&&(e=i.__v)&&!(1&i.__g)){i.__g|=4;try{if((s=(r=i.constructor)&&r.getDerivedStateFromError)&&i.setState(r.getDerivedStateFromError(t)),i.componentDidCatch&&(i.componentDidCatch(t,o||{}),s=1),s&&8&i.__g)return void(i.__g|=2)}catch(c){t=c}}throw At=0,t}},Mo=0,ms=function(t){return t!=null&&t.constructor===Ze},Mt.prototype.setState=function(t,e){var n=this.__s;n&&n!=this.state||(n=this.__s=ke({},this.state)),typeof t=="function"&&(t=t(ke({},n),this.props)),t&&(ke(n,t),this.__v&&(e&&this.__k.push(e),dn(this)))},Mt.prototype.forceUpdate=function(t){this.__v&&(this.__g|=4,t&&this.__h.push(t),dn(this))},Mt.prototype.render=T,he=[],At=0,Po=function(t,e){return t.__v.__b-e.__v.__b},Et=Symbol(),Ao=/(PointerCapture)$|Capture$/i,fn=0,un={},To=0;var $o=".edit-bar, .voice-recorder, dialog.compose[data-has-input]",Uo=()=>null;function ae(t){Uo=t,Me()}function Me(){Bo(Uo(),document.body)}d();f();var jo="content-security-policy",zo="/index.html",xs=/^https?:\/\/[\w.:[\]-]+$/;function ks(t,e){let n=e.filter(i=>xs.test(i)).map(i=>i.replace(/\[.*\]/,"*")),o=n.flatMap(i=>[i,i.replace("http","ws")]);return t.replace(/(connect|img|media)-src[^;]*/g,(i,r)=>[...new Set([...i.split(" "),...r==="connect"?o:n])].join(" "))}async function Ho(t){let e=!1;for(let n of await caches.keys()){let o=await caches.open(n),i=await o.match(zo);if(i===void 0)continue;let r=new Headers(i.headers),s=r.get(jo);s!==null&&r.set(jo,ks(s,t)),await o.put(zo,new Response(await i.blob(),{headers:r})),e=!0}return e}d();f();d();f();var gn="chatty-c.1",Rt=t=>`${t.replace(/^http/,"ws")}/ws`,qo=1e3,Lt=class{#e;#o;#n=new Map;#c=Promise.resolve();constructor(e,n){this.#e=e,this.#o=n}dial(e,n){let o=new AbortController;this.#n.set(e,{stop:o});let i=performance.now(),r=0;this.#d(n,o.signal).then(()=>(r=performance.now()-i,r>qo&&this.#n.has(e)&&this.#e.message(e,new Uint8Array),this.#t())).then(s=>{this.#i(e,n,s,Math.max(qo,2*r))}).catch(s=>{this.#a(e,s instanceof Error?s.message:String(s))})}send(e,n){let o=this.#n.get(e)?.socket;o!==void 0&&o.readyState===o.OPEN&&o.send(n)}hang_up(e){let{stop:n,socket:o}=this.#n.get(e)??{};this.#n.delete(e),n?.abort(),o?.close()}hang_up_all(){for(let e of this.#n.keys())this.hang_up(e)}#a(e,n){this.#n.has(e)&&(this.hang_up(e),this.#e.disconnected(e,n))}async#d(e,n){let o=()=>this.#o.fetch(`${e}/ready`,{cache:"no-store",credentials:"omit",signal:n}),i=()=>{throw new Error(l("browser-unreachable"))},r=await o().catch(async()=>{let s=this.#o.offline(n);return s===void 0?i():(await s,o().catch(i))});if(await r.text(),!r.ok)throw new Error(l("browser-not-ready"))}async#t(){let e=this.#c,n=()=>{};return this.#c=new Promise(o=>{n=o}),await e,n}#i(e,n,o,i){let r=this.#n.get(e);if(r===void 0){o();return}r.stop.signal.addEventListener("abort",o),setTimeout(o,i);let s=this.#o.socket(Rt(n),gn);r.socket=s,s.binaryType="arraybuffer";let c=()=>this.#n.get(e)?.socket===s,u=!1,m=()=>{u=!0,c()&&this.#e.connected(e,n)};s.onopen=m,s.onmessage=({data:p})=>{c()&&p instanceof ArrayBuffer&&this.#e.message(e,new Uint8Array(p))},s.onclose=({reason:p})=>{o(),c()&&this.#a(e,p||(u?l("browser-closed"):l("browser-unreachable")))},s.readyState===s.OPEN&&m()}};var _n=5e3;function Wo(t,e){let n=new Map([`${e}/ready`,`${e}/cluster.json`].map(i=>[i,Es(t,i)])),o;try{o=t.socket(Rt(e),gn)}catch{}return setTimeout(()=>{for(let{stop:i}of n.values())i.abort();n.clear(),o?.close(),o=void 0},_n),{offline:i=>t.offline(i),fetch(i,r){let s=n.get(i);return s===void 0?t.fetch(i,r):(n.delete(i),r.signal?.addEventListener("abort",()=>s.stop.abort()),s.response)},socket(i,r){let s=o;return o=void 0,s&&i===Rt(e)&&s.readyState<=s.OPEN?s:(s?.close(),t.socket(i,r))}}}function Es(t,e){let n=new AbortController,o=t.fetch(e,{signal:n.signal});return o.catch(()=>{}),{response:o,stop:n}}d();f();var Vo;function Il(t){Vo=t}var Ko=t=>Vo?.(t);var Ms=6e4,Ps=100,As={fetch:(t,e)=>fetch(t,e),socket:(t,e)=>new WebSocket(t,e),offline(t){if(!navigator.onLine)return new Promise(e=>{let n=()=>{e()};addEventListener("online",n,{once:!0,signal:t})})}},It;function wn(){return(It===void 0||performance.now()-It.at>_n)&&(It={network:Wo(As,location.origin),at:performance.now()}),It.network}var yn;function vn(){return yn??=ko({module_or_path:"/machine-8e3890d1.wasm"}).then(()=>{vo(Ko),bo((t,e)=>de({code:t,args:JSON.parse(e)}))},t=>{throw yn=void 0,t}),yn}async function Go(){document.prerendering&&await new Promise(n=>{document.addEventListener("prerenderingchange",n,{once:!0})});let t=wn(),e=new BroadcastChannel("chatty drafts");return{origin:location.origin,build:"/machine-8e3890d1.wasm",load_machine:vn,get database(){return indexedDB},locks:navigator.locks,get page(){return sessionStorage},...t,seed:()=>crypto.getRandomValues(new BigUint64Array(1))[0]??0n,announce_drafts:()=>e.postMessage(null),watch(n){e.onmessage=()=>n.drafts_changed(),document.addEventListener("visibilitychange",()=>{document.hidden?n.hidden():n.seen()}),addEventListener("blur",()=>n.blurred()),addEventListener("focus",()=>n.focused()),document.hidden&&n.hidden();for(let[o,i]of[[window,"online"],[window,"pageshow"],[document,"resume"]])o.addEventListener(i,()=>{n.woke()});for(let[o,i]of[[window,"pagehide"],[document,"freeze"]])o.addEventListener(i,()=>{n.ends()})},restart(){let n=Number(sessionStorage.getItem("chatty anew"));Date.now()-n<Ms||(sessionStorage.setItem("chatty anew",String(Date.now())),location.reload())},allow_origins:n=>Ho(n).catch(()=>!1),is_busy:()=>document.querySelector(`${$o}, [data-in-call]`)!==null,reload(){location.reload()},next_frame:Ts}}function Ts(t){let e=()=>{clearTimeout(n),cancelAnimationFrame(o),t()},n=setTimeout(e,Ps),o=requestAnimationFrame(e)}d();f();d();f();var bn="kept",Jo="chatty uploads",me=class t{#e;#o;#n;#c;constructor(e,n,o){this.#e=e,this.#o=n,this.#n=o}static async open(e,n="chatty"){return new t(e,n,await Xo(e,n))}close(){this.#n.close()}reopen(){let e=n=>(this.#n.close(),this.#n=n,!0);return this.#c??=Xo(this.#e,this.#o).then(e,()=>!1).finally(()=>this.#c=void 0),this.#c}transact(e,n,o="relaxed"){return new Promise((i,r)=>{let s=this.#n.transaction(bn,e,{durability:o}),c=n(s.objectStore(bn));s.oncomplete=()=>{i(c)},s.onabort=()=>{r(s.error??new Error("the transaction was aborted"))}})}async transact_or_retry(e,n,o){try{return await this.transact(e,n,o)}catch(i){if(!await this.reopen())throw i;return this.transact(e,n,o)}}};function Xo(t,e){return new Promise((n,o)=>{let i=t.open(e,1);i.onupgradeneeded=()=>i.result.createObjectStore(bn),i.onsuccess=()=>{n(i.result)},i.onerror=()=>{o(i.error??new Error("the database can't be opened"))}})}d();f();var Yo=(t,e)=>!t.includes("page of ")||Object.values(e??{}).some(n=>t.endsWith(n));function Zo(t,e){let n=i=>t.act(0,JSON.stringify(i)),o=i=>JSON.parse(t.show(JSON.stringify({count:i,last:null})));try{let i=o(20),{active:r,conversations:s}=i;if(!r)return;r.history==="loaded"&&(r.history="loading"),n({people:{show:{accounts:Cs([r,s]),nicks:[]}}});let c=JSON.parse(t.people()??""),u=JSON.parse(t.affairs());n({set_draft:"text"}),n("submit");let m=o(1).active,p=m?.draft===""?m.entries.at(-1):void 0,S=p?.delivery==="sending"?p:null,y={inputs:e,snapshot:i,account:u,people:c,sending:S};return new TextEncoder().encode(JSON.stringify(y))}finally{t.free()}}function Qo(t,e){let n=t.find(o=>o[0]===123);try{let o=JSON.parse(new TextDecoder().decode(n));return o.inputs===e?o:void 0}catch{return}}function Cs(t){let e=JSON.stringify(t).matchAll(/"(?:account|person)":"([\w-]+)"/g);return[...new Set(Array.from(e,([,n=""])=>n))]}d();f();d();f();function re(t,e){if(Object.is(t,e))return!0;if(typeof t!="object"||typeof e!="object"||t===null||e===null)return!1;let n=Object.keys(t);return n.length===Object.keys(e).length&&n.every(o=>re(t[o],e[o]))}var Ot=t=>/^\s*\//m.test(t);function Ns(t){return typeof t=="string"?t==="next_unread":["open_by_name","open_message","leave","request"].some(e=>e in t)||"link"in t&&"forward"in t.link}var Dt=class{stored;typed=[];actions=[];#e;#o;constructor(e,n){this.stored=e,this.#e=n,this.#o=e.snapshot.active}show(){let{snapshot:e,sending:n}=this.stored,o=this.#o,i=e.conversations.map(m=>({...m,is_active:re(m.id,o?.id)}));if(!o)return{...e,conversations:i,active:o};let{submitted:r=[],draft:s=o.draft}=this.#n()??{},c=r.filter(m=>!Ot(m)).flatMap((m,p)=>n?{...n,id:2**40+p,text:[{text:m}]}:[]),u=r.length>0?null:o.composer_mode;return{...e,conversations:i,active:{...o,draft:s,composer_mode:u,entries:[...o.entries,...c]}}}act(e){if(e==="submit"||typeof e=="object"&&"set_draft"in e){this.#c(e);return}this.actions.push(e),typeof e=="object"&&"open"in e?this.#o=this.#a(e.open):Ns(e)&&(this.#o=null)}#n(){return this.typed.find(({conversation:e})=>re(e,this.#o?.id))}#c(e){let n=this.#o;if(!n)return;let o=this.#n();o||(o={conversation:n.id,submitted:[],draft:n.draft,is_addition:n!==this.stored.snapshot.active},this.typed.push(o)),e!=="submit"?o.draft=e.set_draft:o.draft.trim()&&(this.stored.sending||Ot(o.draft))&&(o.submitted.push(o.draft),o.draft=""),this.#e(this.typed.map(i=>({...i,submitted:i.submitted.filter(r=>!Ot(r)),draft:Ot(i.draft)?"":i.draft})))}#a(e){let{active:n,conversations:o}=this.stored.snapshot;if(!n||re(e,n.id))return n;let i=o.find(r=>re(r.id,e));return i?{...n,...i,is_group_conversation:i.group!==null,entries:[],history:"loading",unread:0,has_unread_above:!1,members:{total:0,online:0,people:[]},topic:"",draft:"",composer_mode:null,read_only_reason:null}:null}};function ei(t,e){let n=()=>e.show({count:0,last:null}).active,o=n()?.id,i=s=>re(n()?.id,s)||e.act({open:s}),r=!0;for(let s of t){i(s.conversation);let c=re(n()?.id,s.conversation),u=s.is_addition||!c?n()?.draft:"";s.is_addition&&s.submitted.length>0&&e.act("cancel_composer_mode");let m=[];for(let p of s.submitted){if(m.length>0||!c){m.push(p);continue}e.act({set_draft:p}),e.act("submit");let S=n()?.draft;S&&m.push(S)}e.act({set_draft:[u,...m,s.draft].filter(Boolean).join(`
`)}),r&&=m.length===0&&!u}return o&&t.some(s=>s.is_addition)&&i(o),r}d();f();d();f();var ti="snapshot",oi="chatty cache ",Ls="chatty cache",ii=864e5,Qe=t=>oi+Array.from(t.subarray(0,32),e=>e.toString(16).padStart(2,"0")).join(""),ni=({written_ms:t,expires_ms:e},n=Date.now())=>t-ii<n&&n<e,Bt=class{snapshot_source;#e;#o;#n="";#c=new Map;#a;#d=!1;constructor(e,n){this.#e=e,this.#o=n}async read(e){let n=[];return await this.#p(async()=>{await this.#f(Qe(e))&&await this.#s(Qe(e),o=>{let i=o.getAllKeys(),r=o.getAll();r.onsuccess=()=>{let s=Date.now();i.result.forEach((c,u)=>{let m=r.result[u];m&&ni(m,s)?n.push(m.bytes):o.delete(c)})}})}),n}put(e,n,o,i){this.#i(e);let r=Date.now();this.#c.set(n,{bytes:o,written_ms:r,expires_ms:r+i*ii})}retain(e,n){this.#i(e);let o=new Set(n);for(let i of this.#c.keys())o.has(i)||this.#c.delete(i);this.#a=new Set(n.filter(i=>this.#a?.has(i)??!0))}refresh_snapshot(e){e.length>0&&this.#i(e)}async clear(){this.#t(),await this.#p(()=>this.#f(void 0))}#t(){let e={name:this.#n,puts:this.#c,retained:this.#a};return[this.#c,this.#a]=[new Map,void 0],e}#i(e){this.#n!==Qe(e)&&this.#t(),this.#n=Qe(e),!this.#d&&(this.#d=!0,this.#p(()=>this.#l()))}async#l(){let e=await this.#o().catch(()=>{});this.#d=!1;let{name:n,puts:o,retained:i}=this.#t();if(o.size===0&&i===void 0&&!(await this.#r()).includes(n))return;if(o.size===0&&i?.size===0||e===void 0||Qe(e)!==n)return this.#_(n);try{await this.#s(n,s=>{let c=s.getAllKeys();c.onsuccess=()=>{for(let u of c.result)i?.has(u)===!1&&s.delete(u);for(let[u,m]of o)s.put(m,u);this.#u(s)}})}catch{await this.#_(n)}}#u(e){e.delete(ti);let n=this.snapshot_source;if(n===void 0)return;let o=e.getAllKeys();o.onsuccess=()=>{let i=n.keys(o.result).map(r=>e.get(r));i.at(-1)?.addEventListener("success",()=>{let r=i.map(({result:m})=>m).filter(m=>ni(m)),s=r.length>0&&n.compute(r.map(m=>m.bytes));if(!s)return;let c=Math.max(...r.map(m=>m.written_ms)),u=Math.min(...r.map(m=>m.expires_ms));e.put({bytes:s,written_ms:c,expires_ms:u},ti)})}}async#s(e,n){let o=await me.open(this.#e.database,e);try{await o.transact("readwrite",n)}finally{o.close()}}async#r(){return(await this.#e.database.databases()).map(({name:e})=>e??"")}async#f(e){let n=await this.#r();for(let o of n)o.startsWith(oi)&&o!==e&&await this.#_(o);return e!==void 0&&n.includes(e)}#_(e){return new Promise(n=>{let o=this.#e.database.deleteDatabase(e);o.onsuccess=o.onerror=o.onblocked=()=>n()})}async#p(e){await this.#e.locks.request(Ls,{},()=>e().catch(()=>{})).catch(()=>{})}};d();f();function Re(t,e,n){return new Promise(o=>{t.request(e,n,r=>{if(r===null){o(void 0);return}return new Promise(s=>{o(s)})}).catch(()=>{o(void 0)})})}var W=new Uint8Array,Rs=100,Is=1e3,Os=5e3,Ds=2e3,ri=50,Ft=class t{unsent=[];changes=[];pages=[];cache;#e=new Map;#o=0;#n=new Map;#c;#a;#d;#t;#i;#l=["",W];#u;#s=W;#r=new Map;#f=new Set;#_;#p=!1;#w=[];#v;constructor(e,n,o,i){this.#a=e,this.#d=n.locks,this.#c=n,this.cache=new Bt(n,()=>(this.write(),this.#h("token"))),this.#t=o,this.#i=i}static async open(e,n){let o=await Bs(e.locks,e.page),i=new t(await me.open(e.database),e,n,o);return[i.pages=[],i.#u]=await Promise.all([i.#h("pages"),o===0?i.#h("typed"):void 0,i.read(),i.read_shared_drafts()]),await i.take_over((r,s)=>(i.unsent.push(r),i.changes.push(s),!0)),e.announce_drafts(),i}async read(){this.write();let[e,n=W,o=W]=await Promise.all([this.#h(`drafts ${String(this.#i)}`),this.#h(`outbox ${String(this.#i)}`),this.#h(`changes ${String(this.#i)}`)]);[this.#l,this.unsent,this.changes]=[e??["",W],[n],[o]]}async token(e){let n=async()=>{let i=await this.#h("token");return i!==void 0&&String(i)!==String(e)?i:void 0},o=await n();if(o===void 0){let i=AbortSignal.timeout(Os),r=await Re(this.#d,"chatty account",{signal:i});o=await n(),o===void 0?this.#v=r:r?.()}return this.#s=o??W,this.#s}save_token(e){let n=K(e)===K(this.#s);if(this.#s=e,!n){this.#g("token",e);return}this.#a.transact_or_retry("readwrite",i=>{let r=i.get("token");r.onsuccess=()=>{r.result&&K(r.result)===K(e)&&i.put(e,"token")}}).catch(()=>{})}async renewed(e){for(let n=0;n<Ds;n+=ri){let o=await this.#h("token");if(String(o)!==String(e))return this.#s=o??W,o;await new Promise(i=>setTimeout(i,ri))}this.#s=W,this.#g("token",void 0)}async has_other_account(e){let n=await this.#h("token");return n!==void 0&&K(n)!==K(e)}async forget(){this.#f.clear(),this.#r.clear(),await this.#a.transact_or_retry("readwrite",e=>e.clear(),"default"),await this.cache.clear()}drafts_of(e){let[n,o]=this.#l;return n===K(e)?o:W}save_drafts(e,n=[]){if(!(this.#s.length===0&&this.#l[0]!=="")){for(let[o,i]of this.#s.length>0?n:[]){let r=si(this.#s)+o;i.length>0?this.#e.set(r,i):this.#e.delete(r),this.#y(r,this.#e.get(r)),this.#o+=1}this.#l=[K(this.#s),e],this.#g(`drafts ${String(this.#i)}`,this.#l)}}get shared_drafts(){return[...this.#e.keys()].filter(n=>n.startsWith(si(this.#s))).sort().map(n=>this.#e.get(n)??W)}async read_shared_drafts(){let e=this.#o;this.write();let n=new Map;if(await this.#a.transact_or_retry("readonly",o=>{let i=o.getAllKeys(),r=o.getAll();r.onsuccess=()=>{for(let[s,c]of i.result.entries())ai(c)&&n.set(c,r.result[s]??W)}}),e!==this.#o)return this.read_shared_drafts();this.#e=n}hand_over_states(e){for(let[n,[o,i]]of this.#n){if(o!==K(this.#s))continue;this.#n.delete(n);let r=e(i);r&&this.#g(n,[o,new Uint8Array(r)])}}save_outbox(e,n,o=W){this.#_=e,[this.unsent,this.changes]=[[n],[o]],this.#y(`changes ${String(this.#i)}`,o),this.#g(`outbox ${String(this.#i)}`,n)}get can_save_typed(){return this.#i===0&&this.#u===void 0}save_typed(e){this.#u=[K(this.#s),...e],this.#y("typed",this.#u),this.write()}take_typed(){if(this.#u===void 0)return;let[e,...n]=this.#u;if(this.#s.length!==0)return this.#u=void 0,this.#y("typed",void 0),e===K(this.#s)?n:void 0}save_pages(e){this.#g("pages",e)}forget_outbox(){[this.unsent,this.changes]=[[W],[]],this.#y(`changes ${String(this.#i)}`,void 0),this.#g(`outbox ${String(this.#i)}`,void 0)}write(e=!1){if(this.#f.size===0)return;let n=[...this.#f],o=this.#_,i=o===void 0?[]:this.#w.splice(0),r=this.#f.has("token");this.#f.clear(),this.#_=void 0,this.#p=!0;let s=async u=>{this.#w.push(...i);let m=!e&&await this.#a.reopen();if(this.#p=!1,m){for(let p of n)this.#r.has(p)&&this.#f.add(p);this.#_??=o,this.write(!0);return}r&&(this.#s=W),o!==void 0&&this.#k(u)};this.#a.transact("readwrite",u=>{for(let m of n){let p=this.#r.get(m);p===void 0?u.delete(m):u.put(p,m)}for(let{slot:m}of i)ci(u,m);u.transaction.commit()}).then(()=>{this.#p=!1;for(let{release:u}of i)u();o!==void 0&&this.#t.saved(o),r&&this.#v?.(),n.some(ai)&&this.#c.announce_drafts(),this.write()},s)}#y(e,n){this.#r.set(e,n),this.#f.add(e)}#g(e,n){this.#y(e,n),this.#p||this.write()}#k(e){this.#a.transact("readwrite",o=>{ci(o,String(this.#i)),this.#i===0&&o.delete("typed")}).catch(()=>{});let n=e instanceof Error?e.message:l("browser-no-storage");this.#t.save_failed(l("browser-outbox-not-saved",{reason:n}))}async#h(e){return(await this.#a.transact_or_retry("readonly",o=>o.get(e))).result}async take_over(e){let n=new Map,o=await this.#a.transact_or_retry("readonly",i=>i.getAllKeys());for(let i of o.result){if(typeof i!="string"||!i.startsWith("drafts "))continue;let r=await Re(this.#d,$t(i.slice(7)),{ifAvailable:!0});r!==void 0&&(n.set(i.slice(7),r),this.#n.set(i,await this.#h(i)??["",W]))}for(let i of o.result){let r=typeof i=="string"&&/^(?:outbox|changes) (\d+)$/.exec(i)?.[1];if(!r||Number(r)===this.#i)continue;let s=n.get(r)??await Re(this.#d,$t(r),{ifAvailable:!0});if(n.delete(r),s===void 0)continue;let c=await this.#h(`outbox ${r}`)??W,u=await this.#h(`changes ${r}`)??W;e(c,u)?this.#w.push({slot:r,release:s}):s()}for(let i of n.values())i()}},K=t=>String(t.subarray(0,32)),si=t=>`draft ${K(t)} `,ai=t=>typeof t=="string"&&t.startsWith("draft ");function ci(t,e){t.delete(`outbox ${e}`),t.delete(`changes ${e}`)}var $t=t=>`chatty page ${String(t)}`;async function Bs(t,e){let n=e.getItem("chatty place");if(n!==null){let o=AbortSignal.timeout(Is);if(await Re(t,$t(Number(n)),{signal:o})!==void 0)return Number(n)}for(let o=0;o<Rs;o++)if(await Re(t,$t(o),{ifAvailable:!0})!==void 0)return e.setItem("chatty place",String(o)),o;throw new Error("too many tabs are open")}var Fs=1e4,$s=5e3,Us=1e4,js=3e3,zs=1e3,Hs=15e3,et=t=>JSON.stringify(t,(e,n)=>typeof n=="string"?n.replace(new RegExp("\\p{Surrogate}","gu"),"\uFFFD"):n),Ut=class t{#e;#o;#n=new Set;#c=new Set;#a=new Set;#d=new Set;#t;#i;#l;#u;#s;#r=new Uint8Array;#f=[];#_="";#p;#w=!1;#v=!1;#y;#g={};#k;#h=!1;#R=!1;#I=!1;#E=!1;#M=!1;constructor(e){this.#e=e,this.#o=new Lt({connected:(n,o)=>{(this.#w||o!==e.origin)&&this.#K(o),this.#T();let i=this.#w&&this.#_===e.origin&&!this.#v;this.#w=!0,clearTimeout(this.#y),this.#y=void 0,this.#_=o,this.#E=o!==e.origin,this.#E&&!i&&this.#S(e.origin),this.#m((r,s)=>{r.connected(s,n)})},disconnected:(n,o)=>{this.#m((i,r)=>{i.disconnected(r,n,o)}),this.#v||this.#j()},message:(n,o)=>{this.#m((i,r)=>{i.bytes_in(r,n,o)})}},e)}static async open(e={},n,o){let i=new t(n??await Go());return i.#g=e,await i.#H(o),i}async signIn(e){this.#g=e,await this.#N()}async forget(){this.act("quit");let e=this.#t;if(this.#t=void 0,e===void 0)return;await e.forget(),await(await me.open(this.#e.database,Jo)).transact("readwrite",o=>o.clear(),"default")}async reloadIfSafe(){this.#t===void 0||!await this.#e.allow_origins([])&&(await this.#S(this.#e.origin)).length===0||this.#O()}#O(){return this.#e.is_busy()?!1:(this.#x(),this.#e.reload(),!0)}async save(){return this.#x(),await this.#t?.read(),this.#t!==void 0&&!this.#R}requireFactor(){this.#x(),this.#b("","factor_required")}act(e){this.#l?.act(e),this.#m((n,o)=>{n.act(o,et(e))})}show(e){return this.#l?.show()??JSON.parse(this.#i.show(et(e)))}accountState(){return this.#l?.stored.account??JSON.parse(this.#i.affairs())}people(){if(this.#l)return this.#l.stored.people;let e=this.#i.people();return e!==void 0&&(this.#s=JSON.parse(e)),this.#s}allowsGuests(){return this.#I}refreshGuestPolicy(){this.#S(this.liveOrigin())}liveOrigin(){return this.#E?this.#_:this.#e.origin}complete(e){return this.#l?[]:this.#i.complete(e)}hasOrigin(e){return(this.#p??[]).includes(e)||this.#f.includes(e)}origins(){return[...new Set([this.#_,...this.#f])].filter(Boolean)}hashPiece=wo;hashFile=yo;onPickFile(e){return this.#d.add(e),()=>this.#d.delete(e)}async fetchJson(e){for(let n of this.#f)try{let o=await this.#e.fetch(n+e,{signal:AbortSignal.timeout(Hs)});if(o.ok)return await o.json()}catch{}throw new Error(`no server has ${e}`)}onChange(e){return this.#n.add(e),()=>this.#n.delete(e)}onNotification(e){return this.#c.add(e),()=>this.#c.delete(e)}onLoginRequired(e){return this.#a.add(e),()=>this.#a.delete(e)}async#H(e){this.#t=await this.#V();let n=this.#S(this.#e.origin),o=this.#t?.pages??[],i=o.length>0?o:await n,r=i.length>0?i:this.#g.servers??[];this.#r=await this.#t?.token()??new Uint8Array;let s=await Promise.race([this.#t?.cache.read(this.#r),new Promise(c=>setTimeout(c,js))]);this.#f=[this.#e.origin,...r.filter(c=>c!==this.#e.origin)],e&&s&&await this.#q(s,e),await this.#e.load_machine(),this.#C(s),this.#t&&this.#W(this.#t),n.then(c=>this.#U(c)),this.#e.watch({drafts_changed:()=>{this.#A()},focused:()=>{this.#T()},blurred:()=>this.#m(c=>c.save_drafts()),seen:()=>{this.#T(),this.#M=!1,this.#m((c,u)=>{c.seen(u)})},hidden:()=>{this.#M=!0,this.#m((c,u)=>{c.hidden(u)}),this.#x(),this.#u!==void 0&&this.#B()},woke:()=>{this.#m((c,u)=>{c.woke(u)})},ends:()=>{this.#x()}})}async#q(e,n){let o=this.#t?.can_save_typed&&Qo(e,this.#D());o&&(this.#l=new Dt(o,i=>this.#t?.save_typed(i)),await n(this),await new Promise(i=>this.#e.next_frame(()=>setTimeout(i))))}#W({cache:e}){e.snapshot_source={keys:n=>{let{active:o}=this.show({count:0,last:null});return n.filter(i=>Yo(i,o?.id))},compute:n=>Zo(this.#F(n),this.#D())},this.#P()}#D(){let{unsent:e=[],changes:n=[],shared_drafts:o=[]}=this.#t??{};return[this.#e.build,Ce(),...o,this.#t?.drafts_of(this.#r),...e,...n].join(" ")}#P(){this.#u??=setTimeout(()=>this.#B(),zs)}#B(){clearTimeout(this.#u),this.#u=void 0,this.#t?.cache.refresh_snapshot(this.#r)}#F(e){let n=this.#t?.drafts_of(this.#r)??new Uint8Array,{unsent:o,changes:i=[]}=this.#t??{},r=et(this.#g),s=new Le(this.#f,this.#e.seed(),this.#r,n,o,i,e,r);return s.merge_drafts(this.#t?.shared_drafts??[]),s}async#A(){let e=this.#t;if(!(!e||this.#r.length===0)){try{await e.read_shared_drafts()}catch{return}this.#m(n=>n.merge_drafts(e.shared_drafts)),this.#$()}}async#T(){if(this.#r.length===0)return;let e=(n,o)=>(queueMicrotask(()=>this.#m(()=>{})),this.#i.adopt_outbox(performance.now(),n,o));await this.#t?.take_over(e).catch(()=>{}),await this.#A()}#$(){this.#t?.hand_over_states(e=>{let n;return this.#m(o=>n=o.adopt_state(e)),n})}#C(e=[]){let{name:n="",link:o="",device:i="",checks_name:r=!1,password:s,reset:c,login:u}=this.#g;this.#g={name:n,link:o,device:i,checks_name:r},this.#i=this.#F(e);let m=this.#l;this.#l=void 0,this.#m((h,b)=>{if(this.#M&&h.hidden(b),s!==void 0){let N=c===void 0?{log_in:[n,s]}:{reset_password:[c,s]};h.act(b,et({account:N}))}u&&h.act(b,et({account:{security:u}})),h.timeout(b)});let p=this.#t?.take_typed(),S=m?.typed??p,y=ei(S??[],this);for(let h of m?.actions??[])this.act(h);this.#$(),y||this.#L()}async#N(){this.#o.hang_up_all(),await this.#t?.read(),this.#C()}async#V(){let e={saved:o=>{this.#m((i,r)=>{i.kept(r,o)})},save_failed:o=>{this.#R=!0,this.#m((i,r)=>{i.unkept(r,o)})}},n=new Promise(o=>setTimeout(o,Us));return Promise.race([Ft.open(this.#e,e),n]).catch(()=>{})}async#S(e){try{let n=AbortSignal.timeout(Fs),o=await this.#e.fetch(`${e}/cluster.json`,{signal:n}),{pages:i,direct:r=[],guests:s}=await o.json(),c=[...i,...r];return this.#v||=r.length>0,e===this.#e.origin&&(this.#E=!1),e===this.liveOrigin()&&(this.#I=s!=="no"),this.#z(),this.#t?.save_pages(c),c}catch{return[]}}async#K(e){await this.#U(await this.#S(e))}async#U(e){e.length!==0&&(this.#p=e.every(n=>this.#f.includes(n))?void 0:e,this.#p!==void 0&&await this.#e.allow_origins(e))}async#j(){let e=this.#p;e===void 0||this.#t===void 0||!await this.#e.allow_origins(e)||this.#p===void 0||(this.#O()?this.#p=void 0:this.#y=void 0)}#m(e){if(!this.#l)try{this.#G(e)}catch(n){throw n instanceof WebAssembly.RuntimeError&&this.#e.restart(),n}}#G(e){e(this.#i,performance.now());for(let i=this.#i.poll();i!==void 0;i=this.#i.poll())this.#X(i);clearTimeout(this.#k);let n=this.#i.next_deadline();if(n===void 0)return;let o=()=>{this.#m((i,r)=>{i.timeout(r)})};this.#k=setTimeout(o,Math.max(0,Math.ceil(n-performance.now())))}#X(e){switch(e[0]){case"dial":this.#o.dial(e[1],e[2]),this.#p!==void 0&&e[2]===this.#e.origin&&(this.#y??=setTimeout(()=>{this.#j()},$s));break;case"send":this.#o.send(e[1],e[2]);break;case"hang_up":this.#o.hang_up(e[1]);break;case"keep_drafts":this.#t?.save_drafts(e[1],e[2]),this.#P();break;case"keep_outbox":this.#t?.save_outbox(e[1],e[2],e[3]),this.#P();break;case"cache_put":this.#t?.cache.put(this.#r,e[1],e[2],e[3]);break;case"cache_retain":this.#t?.cache.retain(this.#r,e[1]);break;case"keep_token":{let n=this.#r.length===0,o=K(this.#r)!==K(e[1]);this.#r=e[1],this.#t?.save_token(e[1]),n&&this.#t?.drafts_of(e[1]).length?this.#N():this.#g.link="",o&&this.#A();break}case"changed":this.#z();break;case"composer_changed":queueMicrotask(()=>this.#L());break;case"pick_file":for(let n of this.#d)n();break;case"call":{let n=JSON.parse(e[1]);for(let o of this.#c)o(n);break}case"ended":e[1]==="stranger"?this.#J():e[1]==="locked"||e[1]==="deleted"?this.#Y(e[2],e[1]):e[1]==="unrecorded"?this.#b(e[2],"refused"):e[1]==="expired"||e[1]==="factor_required"?this.#b(e[2],this.#r.length===0?"refused":e[1]):e[1]!=="goodbye"&&this.#r.length===0&&this.#b(e[2],e[1]);break}}async#J(){let e=this.#r;e.length!==0&&(this.#t?.forget_outbox(),this.#r=await this.#t?.token(e)??new Uint8Array,this.#C())}async#Y(e,n){if(n==="deleted"&&!await this.#t?.has_other_account(this.#r)){await this.forget(),this.#r=new Uint8Array,this.#b(e,"deleted");return}let o=await this.#t?.renewed(this.#r);this.#r=o??new Uint8Array,o!==void 0?await this.#N():this.#b(e,"locked")}#b(e,n){for(let o of this.#a)o(e,n)}#x(){this.#m((e,n)=>{e.ends(n)}),this.#t?.write()}#z(){this.#h||(this.#h=!0,this.#e.next_frame(()=>{this.#h=!1,this.#L()}))}#L(){for(let e of this.#n)e()}};d();f();d();f();var gi,V,li,Sn=Object.is,nt=0,_i=[],jt=[],H=O,ui=H.__r,di=H.diffed,fi=H.__c,pi=H.unmount;function Ie(t){var e=gi++;H.__h&&H.__h(V,e,nt||t),nt=0;var n=V.__H||(V.__H={__:[],__h:[]});return n.__[e]||(n.__[e]={})}function E(t){return nt=1,kn(vi,t)}function kn(t,e,n){var o,i=Ie(2);return i.t=t,i.__c||(i.__=[n?n(e):vi(void 0,e),function(r){var s=(i.__N||i.__)[0],c=i.t(s,r);Sn(s,c)||(i.__N=[c,i.__[1]],i.__c.setState({}))}],i.__c=V,V.__f||(V.__f=!0,V.shouldComponentUpdate=(o=V.shouldComponentUpdate,function(r,s,c){var u=this.__H;if(!u)return!0;var m=!1,p=this.props!=r;if(u.__.some(function(y){y.__N&&(m=!0,Sn(y.__[0],y.__N[0])||(p=!0))}),o){var S=o.call(this,r,s,c);return m?S||p:S}return!m||p}))),i.__}function te(t,e){var n=Ie(3);!H.__s&&En(n.__H,e)&&(n.__P=!0,n.__=t,n.u=e,V.__H.__h.push(n))}function J(t,e){var n=Ie(4);!H.__s&&En(n.__H,e)&&(n.__P=!1,n.__=t,n.u=e,V.__h.push(n))}function Q(t){return nt=5,yi(function(){return{current:t}},[])}function yi(t,e){var n=Ie(7);return En(n.__H,e)&&(n.__=t(),n.__H=e),n.__}function Lu(t,e){return nt=8,yi(function(){return t},e)}function ot(t){var e=V.context[t.__c],n=Ie(9);return n.c=t,e?(n.__==null&&(n.__=!0,e.sub(V)),e.props.value):t.__}function Ru(){for(var t=Ie(11),e=V.__v;!t.__;){var n=e.__c||e,o=n.__m||!e.__&&(n.__m=["P0",0]);o&&(t.__=o[0]+"-"+o[1]++),e=e.__}return t.__}function wi(t){for(var e,n=[],o=function(){try{tt(e)}catch(i){t?H.__e(i,{__:(e=e.__P)&&e.__v}):(e.__c=function(){throw i},n.push(e))}};e=jt.shift();)o();jt=n}function qs(){var t;do for(wi(1);t=_i.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(tt),e.__h.some(xn),e.__h=[]}catch(n){e.__h=[],H.__e(n,t.__v)}}while(jt.length)}H.__k=wi,H.__r=function(t){ui&&ui(t);var e=t.__c,n=e.__H;n&&(V==e?e.__h=[]:(n.__h.some(tt),n.__h.some(xn)),n.__h=[],n.__.some(function(o){o.__N&&(o.__=o.__N),o.u=o.__N=void 0})),V=e,gi=0},H.diffed=function(t){di&&di(t);var e=t.__c;e&&e.__H&&(e.__H.__h.length&&mi(_i.push(e)),e.__H.__.some(function(n){n.u&&(n.__H=n.u)})),V=null},H.__c=function(t,e){e.some(function(n){try{n.__h.some(tt),n.__h=n.__h.filter(function(o){return!o.__||xn(o)})}catch(o){n.__h=[function(){throw o}]}}),fi&&fi(t,e)},H.unmount=function(t){pi&&pi(t);var e,n,o=t.__c;o&&o.__H&&(o.__H.__.some(function(i){try{if(i.__P&&i.__c){if(n===void 0){for(n=t.__;n&&(!n.__c||!n.__c.__P);)n=n.__;n=n&&n.__c}i.__P=n,mi(jt.push(i))}else tt(i)}catch(r){e=r}}),o.__H=void 0,e&&H.__e(e,o.__v))};var hi=typeof requestAnimationFrame=="function";function Ws(t){var e=function(){clearTimeout(n),hi&&cancelAnimationFrame(o),setTimeout(t)},n=setTimeout(e,35),o=hi&&requestAnimationFrame(e)}function mi(t){t!=1&&li==H.requestAnimationFrame||((li=H.requestAnimationFrame)||Ws)(qs)}function tt(t){var e=t.__c;typeof e=="function"&&(t.__c=void 0,e())}function xn(t){t.__c=t.__()}function En(t,e){return!t||t.length!=e.length||e.some(function(n,o){return!Sn(n,t[o])})}function vi(t,e){return typeof e=="function"?e(t):e}d();f();d();f();var Vs=Symbol.for("pv"),Ks=0;function a(t,e,n,o,i,r){e||(e={});var s,c,u=e;if("ref"in u&&typeof t!="function")for(c in u={},e)c=="ref"?s=e[c]:u[c]=e[c];var m={type:t,props:u,key:n,ref:s,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Vs,__v:--Ks,__i:-1,__u:0};return(i||r)&&(m.__source=i,m.__self=r),O.vnode&&O.vnode(m),m}var Gs=t=>["s1","s2","s3"].map(e=>({name:e,is_up:t,is_current:!1}));function ge({servers:t}){let e=(t?.length?t:Gs(!t)).slice(0,9),n=e.length>5?3.2:4.4,o=e.map((r,s)=>{let c=s/e.length*2*Math.PI;return{server:r,x:20+12.7*Math.sin(c),y:20-12.7*Math.cos(c)}}),i=o.map(({x:r,y:s},c)=>`${c?"L":"M"}${r.toFixed(1)} ${s.toFixed(1)}`).join("");return a("svg",{class:"logo",viewBox:"0 0 40 40","aria-hidden":"true",children:[a("path",{d:`${i}z`}),o.map(({server:r,x:s,y:c})=>a("g",{"data-server":r.name,children:[a("circle",{class:r.is_up?"up":"down",cx:s,cy:c,r:n}),r.is_current&&a("circle",{class:"current",cx:s,cy:c,r:n+3.2})]},r.name))]})}d();f();d();f();d();f();var bi=t=>t.toLowerCase().replace(/-.*/,"");function Si(t,e,n){let o=[t,...e].map(bi).find(r=>n.includes(r))??"en",i=e.find(r=>bi(r)===o&&/^[a-z]+-([a-z]{2}|\d{3})$/i.test(r));return{language:o,locale:i??o}}d();f();var Mn="translation",xi="/translation";async function ki(){try{let t=await caches.match(xi,{cacheName:Mn});return t?await t.json():null}catch{return null}}async function Ei(t){try{t?await(await caches.open(Mn)).put(xi,new Response(JSON.stringify(t))):await caches.delete(Mn)}catch{}}d();f();var Pn=new Map;function $(t){try{return localStorage.getItem(`chatty.${t}`)??Pn.get(t)??""}catch{return Pn.get(t)??""}}function U(t,e){Pn.set(t,e);try{localStorage.setItem(`chatty.${t}`,e)}catch{}}function Xs(t){let e=r=>r.find(([s])=>s.test(t))?.[1],n=e([[/Edg/,"Edge"],[/OPR/,"Opera"],[/Firefox|FxiOS/,"Firefox"],[/Chrom|CriOS/,"Chrome"],[/Safari/,"Safari"]]),o=e([[/Android/,"Android"],[/iPhone|iPad/,"iOS"],[/Mac/,l("device-mac")],[/Windows/,"Windows"],[/CrOS/,l("device-chromebook")],[/Linux/,"Linux"]]),i=n??l("device-unknown-browser");return o?l("device-name",{browser:i,system:o}):i}function Mi(t){addEventListener("storage",({key:e})=>{e==="chatty.name"&&!x.name&&t()})}var x={get name(){return $("name")},set name(t){U("name",t)},get device(){return $("device")||U("device",`${Xs(navigator.userAgent)} ${String(Date.now()%1e4)}`),$("device")},get logoutReason(){return $("logout_reason")},set logoutReason(t){U("logout_reason",t)},get passwordSnoozedAt(){return Number($("password_snoozed_at"))},set passwordSnoozedAt(t){U("password_snoozed_at",String(t))},get renewalSnoozedAt(){return Number($("renewal_snoozed_at"))},set renewalSnoozedAt(t){U("renewal_snoozed_at",String(t))},get loginHint(){return $("login_hint")},set loginHint(t){U("login_hint",t)},get servers(){return $("servers").split(" ").filter(Boolean)},set servers(t){U("servers",t.join(" "))},get pendingFullName(){return $("pending_full_name")},set pendingFullName(t){U("pending_full_name",t)},get language(){return $("language")},set language(t){U("language",t)},get theme(){let t=$("theme");return t==="light"||t==="dark"?t:"system"},set theme(t){U("theme",t),dispatchEvent(new Event("storage"))},get showsMembers(){return $("members")==="yes"},set showsMembers(t){U("members",t?"yes":"")},get breaksLineOnEnter(){return $("enter_breaks_line")==="yes"},set breaksLineOnEnter(t){U("enter_breaks_line",t?"yes":"")},get collapsedSections(){return $("collapsed_sections").split(`
`).filter(Boolean)},set collapsedSections(t){U("collapsed_sections",t.join(`
`))},get recentConversations(){return $("recent_conversations").split(`
`).filter(Boolean)},set recentConversations(t){U("recent_conversations",t.join(`
`))},get checklist(){return $("checklist").split(`
`).filter(Boolean)},set checklist(t){U("checklist",t.join(`
`))},get recentEmoji(){return $("recent_emoji").split(" ").filter(Boolean)},set recentEmoji(t){U("recent_emoji",t.join(" "))},get skinTone(){return Number($("skin_tone"))},set skinTone(t){U("skin_tone",String(t))},get callDevices(){return Object.fromEntries(new URLSearchParams($("call_devices")))},set callDevices(t){let e=Object.entries(t).flatMap(([n,o])=>o===void 0?[]:[[n,o]]);U("call_devices",new URLSearchParams(e).toString())},get hasSound(){return $("sound")==="on"},set hasSound(t){U("sound",t?"on":"off")},get hasDisabledNotifications(){return $("quiet")==="yes"},set hasDisabledNotifications(t){U("quiet",t?"yes":"")},get pushOwner(){return $("push_owner")},set pushOwner(t){U("push_owner",t)},get wasAskedToNotify(){return $("asked")==="yes"},set wasAskedToNotify(t){U("asked",t?"yes":"")}};var Cn={de:"Deutsch",en:"English",es:"Espa\xF1ol",fr:"Fran\xE7ais",ja:"\u65E5\u672C\u8A9E"},Js=5e3,An,Tn=0;async function Pi(t){let e=Ti(x.language).then(n=>{Tn>0||(Ai(n),An?.(!1))},()=>{});await Promise.race([e,new Promise(n=>setTimeout(n,Js))]),An=t,addEventListener("storage",({key:n})=>{n==="chatty.language"&&Nn(x.language).catch(()=>{})})}async function Nn(t){let e=++Tn,n=await Ti(t);e===Tn&&(x.language=t,await Ai(n),An?.(!0))}function Ai(t){return ho(t),document.documentElement.lang=t?.locale??"en",Ei(t)}async function Ti(t){if(t===wt)return{language:"en",locale:wt,path:"",source:""};let{language:e,locale:n}=Si(t,navigator.languages,Object.keys(Cn)),o=w[e];if(o===void 0)return null;let i=await ki();if(i?.path===o)return{...i,locale:n};try{let r=await fetch(o);if(!r.ok)throw new Error(`${o}: ${String(r.status)}`);return{language:e,locale:n,path:o,source:await r.text()}}catch(r){if(i?.language===e)return i;throw r}}function _e(){let[t,e]=E(x.language),[n,o]=E(!1),i=r=>{e(r),o(!1),Nn(r).catch(()=>{e(x.language),o(!0)})};return a(T,{children:[a("label",{class:"language",children:[a("small",{children:l("language-label")}),a("select",{"aria-label":l("language-label"),value:t,onChange:r=>i(r.currentTarget.value),children:[a("option",{value:"",children:l("language-automatic")}),Object.entries(Cn).map(([r,s])=>a("option",{value:r,lang:r,children:s},r))]})]}),n&&a("p",{class:"warning",role:"alert",children:l("language-failed")})]})}d();f();function Ci({session:t,request:e,submitLabel:n,onDone:o,children:i}){let[r,s]=E(!1),c=r?t.accountState().status:"idle",u=Q(o);return u.current=o,te(()=>{c==="done"&&(s(!1),u.current?.())},[c]),a("form",{onSubmit:m=>{m.preventDefault();let p=e();!p||c==="pending"||(s(!0),t.act({account:p}))},children:[i,a("button",{class:"primary","aria-disabled":c==="pending",children:c==="pending"?l("app-please-wait"):n}),typeof c=="object"&&a("p",{class:"warning",role:"alert",children:c.failed})]})}function ye({name:t,type:e="text",value:n,set:o,fill:i="off",isFirst:r=!1,isNumeric:s=!1}){let c={value:n,onInput:u=>o(u.currentTarget.value),autocomplete:i,autofocus:r,inputMode:s?"numeric":void 0,autocapitalize:"off",spellcheck:!1};return a("label",{children:[a("small",{children:t}),e==="password"?a("input",{type:"password",...c}):e==="email"?a("input",{type:"email",...c}):a("input",{...c})]})}d();f();d();f();d();f();var kd=2e4,Ys=500,Zs=8e3,Qs=100,Ni={forbidden:"files-forbidden",deleted:"files-deleted",invalid:"files-invalid",incomplete:"files-incomplete",no_space:"files-no-space",proxy_limit:"files-proxy-limit"},it=class extends Error{constructor(n="unavailable"){super(l(Ni[n]??"files-incomplete"));this.code=n}code};function Ed(t,e){try{return new it(JSON.parse(e).code)}catch{return new it(t===413?"proxy_limit":void 0)}}var ea=(t,e)=>`${t}/files/${encodeURIComponent(e)}`;async function Md(t,e){let{origins:n,ticket:o,signal:i}=t;for(let r=Ys;;r=Math.min(2*r,Zs)){let s;for(let c of n())try{return i.throwIfAborted(),await e(ea(c,o()))}catch(u){if(i.throwIfAborted(),!(u instanceof it))throw u;u.code in Ni&&(s??=u)}if(s)throw s;await ta(r)}}var ta=t=>new Promise(e=>setTimeout(e,t)),Oe=t=>t instanceof Error?t.message:String(t);function Pd(t,e){let n,o=()=>{!t.aborted&&n!==void 0&&e(n),n=void 0};return i=>{n===void 0&&setTimeout(o,Qs),n=i}}function na(t){t?.scrollIntoView({block:"nearest"})}function we(){let[t,e]=E(!1),[n,o]=E("");return{run:s=>{t||(e(!0),o(""),s().catch(c=>o(Oe(c))).finally(()=>e(!1)))},isRunning:t,alert:n?a("p",{class:"warning",role:"alert",ref:na,children:n}):null}}function ve({submit:t,submitLabel:e,children:n}){let{run:o,isRunning:i,alert:r}=we(),s=Q(null),c=()=>[...s.current?.querySelectorAll("input")??[]].find(m=>!m.value);return J(()=>c()?.focus({preventScroll:!0}),[i]),a("form",{ref:s,onSubmit:m=>{m.preventDefault();let p=c();p?p.focus():o(t)},children:[n,a("button",{class:"primary","aria-disabled":i,children:i?l("app-please-wait"):e}),r]})}var oa=1e4;async function Li(t,e={}){let n=l("email-unreachable");for(let o of new Set([location.origin,...x.servers]))try{let i=AbortSignal.timeout(oa),r=await fetch(`${o}/email/${t}`,{method:"POST",body:JSON.stringify(e),signal:i});if(r.ok)return;let{error:s,message:c}=await r.json();if(n=de({code:s})??c,r.status!==503)break}catch{}throw new Error(n)}function Ri(){let[t,e]=E(""),[n,o]=E(!1),i=()=>Li("forgot",{name:t.trim()}).then(()=>o(!0));return a(T,{children:[a("h1",{children:l("email-forgot")}),a("p",{role:"status",children:n?l("email-forgot-sent"):l("email-forgot-introduction")}),!n&&a(ve,{submit:i,submitLabel:l("email-forgot-send"),children:a(ye,{name:l("email-forgot-name"),value:t,set:e,fill:"username"})})]})}var ia={confirm:{title:"email-confirm-title",action:"email-confirm",done:"email-confirm-done"},unsubscribe:{title:"email-unsubscribe-title",action:"email-unsubscribe",done:"email-unsubscribe-done"}};function Ln(t){let[,e,n]=/^#(confirm-email|unsubscribe)\/(\w*)/.exec(t)??[];return n===void 0?null:{purpose:e==="unsubscribe"?"unsubscribe":"confirm",secret:n}}function Ii({link:{purpose:t,secret:e},close:n}){let[o,i]=E(!1),{title:r,action:s,done:c}=ia[t],u=()=>Li(`${t}/${e}`).then(()=>i(!0));return a("main",{class:"login",children:a("div",{class:"login-step",children:[a(ge,{}),a("h1",{children:l(r)}),a("p",{role:"status",children:o&&l(c)}),!o&&a(ve,{submit:u,submitLabel:l(s)}),a("button",{class:o?"primary":"link",onClick:n,children:o?l("email-open-chat"):l("app-cancel")}),a(_e,{})]})})}d();f();function Oi(){let t=e=>{!e.isComposing&&e.keyCode!==229||(e.stopPropagation(),!e.isComposing&&(e.key==="Enter"||e.key==="Escape")&&e.preventDefault())};addEventListener("keydown",t,{capture:!0})}d();f();d();f();var Rn=()=>/iPhone|iPad/.test(navigator.userAgent)||navigator.userAgent.includes("Macintosh")&&navigator.maxTouchPoints>1,In=()=>matchMedia("(display-mode: standalone)").matches,Di=()=>isSecureContext&&Rn()&&!In();d();f();d();f();d();f();var rt=t=>t.trim().replace(/^@/,"").replace(/\s+/g,"-");function Bi(t){let e=t.toLowerCase().replace(/['’]/g,"").match(/[\p{L}\p{N}][\p{L}\p{M}\p{N}]*/gu)??[],n=/\s/.test(t)?e.join("-"):rt(t);return Array.from(n).slice(0,32).join("")}d();f();d();f();var st=class extends Error{details;constructor({error:e,message:n}){super(de({code:e})??n),this.details=n}},Dn="chatty sso",ra={info:5e3,start:1e4,result:2e4},sa=3e4;async function zt(t,e,n=ra[t]){let o=new Error(l("signin-no-result")),i="serviceWorker"in navigator&&navigator.serviceWorker.controller!==null,r=t!=="info"||i?x.servers:[];for(let s of new Set([location.origin,...r]))try{let c=await fetch(`${s}/sso/${t}`,{signal:AbortSignal.timeout(n),...e&&{method:"POST",body:JSON.stringify(e)}}),u=await c.json();if(c.ok&&!("error"in u))return u;if(c.status===404)continue;if(o=new st(u),c.status!==503)break}catch{}throw o}var Bn=()=>zt("info").catch(()=>zt("info",void 0,sa)).catch(()=>null);async function Fi(t){if(!(await Bn())?.reachable)return null;let e=t==="renew"?x.loginHint:"",n={return:`${location.origin}/`,...e&&{login_hint:e}},{url:o,login:i}=await zt("start",n);try{sessionStorage.setItem(Dn,JSON.stringify({purpose:t,login:i,hash:location.hash}))}catch{throw new Error(l("signin-needs-storage"))}return o}function $i(){if(new URLSearchParams(location.search).get("sso")!=="done")return null;let t=location.hash.slice(1),e={purpose:"login",hash:"",login:""};try{e=JSON.parse(sessionStorage.getItem(Dn)??"null")??e,sessionStorage.removeItem(Dn)}catch{}return history.replaceState(null,"",location.pathname+e.hash),{...e,response:t}}var Ui=({login:t,response:e})=>zt("result",{login:t,response:e});function Ht({provider:t,purpose:e,session:n,variant:o="primary"}){let{run:i,isRunning:r,alert:s}=we(),c=async()=>{let u=await Fi(e);if(u===null)throw new Error(l(e==="login"?"signin-down-use-approval":"signin-down",{provider:t}));if(n&&!await n.save())throw new Error(l("signin-needs-storage"));location.assign(u)};return a(T,{children:[a("button",{type:"button",class:o,"aria-disabled":r,onClick:()=>i(c),children:l(e==="link"?"signin-link-to":"signin-with",{provider:t})}),s]})}var at=class extends Error{};function ca(){return a("small",{children:l("login-forgot-password")})}function qt(t){let{mode:e,name:n="",fullName:o="",reason:i="",provider:r,awaitApproval:s,requestReset:c}=t,[u,m]=E(o||n),[p,S]=E(o?n:null),[y,h]=E(""),[b,N]=E(!1),[A,C]=E({mode:e,text:i}),M=Q(null),I=u.trim().replace(/\s+/g," "),P=p===null?Bi(I):rt(p),G=e==="login"||e==="join"&&p!==null;J(()=>{let D=[...M.current?.querySelectorAll("input")??[]];(D.find(_=>!_.value)??D.at(-1))?.focus()},[e,G]);let ee=D=>{let _=D instanceof Error?D.message:String(D);N(!1),D instanceof at?I===P?(C({mode:"login",text:_}),t.offerLogin()):(C({mode:e,text:l("login-nickname-taken",{nick:P})}),S(P)):C({mode:e,text:_})};return a("form",{onSubmit:D=>{if(D.preventDefault(),P||S(""),!P||b)return;N(!0),C({mode:e,text:""});let _=e==="login"?{password:y}:I===P?{}:{fullName:I};t.signIn({name:P,..._}).catch(ee)},ref:M,children:[a(ge,{}),t.introduction,r?.name&&e!=="none"&&a(T,{children:[a(Ht,{provider:r.name,purpose:"login"}),a("small",{class:"or",children:l("signin-or")})]}),e==="join"&&a("label",{children:[a("small",{children:l("login-your-name")}),a("input",{value:u,onInput:D=>m(D.currentTarget.value),required:!0,maxLength:64,autocomplete:"name",autocapitalize:"words",spellcheck:!1,enterkeyhint:"go"})]}),e==="join"&&!G&&P&&a("small",{children:[j("login-nickname-preview",{nick:a("bdi",{children:["@",P]})})," ",a("button",{type:"button",class:"link",onClick:()=>S(P),children:l("login-change-nickname")})]}),G&&a("label",{children:[a("small",{children:l("app-nickname")}),a("input",{value:p??P,onInput:D=>S(D.currentTarget.value),required:!0,maxLength:32,autocomplete:e==="login"?"username":"nickname",autocapitalize:"off",spellcheck:!1,enterkeyhint:"go"})]}),e==="login"&&a("label",{children:[a("small",{children:l("app-password")}),a("input",{type:"password",value:y,onInput:D=>h(D.currentTarget.value),required:!0,autocomplete:"current-password",enterkeyhint:"go"})]}),e!=="none"&&a("button",{class:r?.name?"secondary":"primary","aria-disabled":b,children:b?l("login-connecting"):e==="login"?l("app-log-in"):t.joinLabel}),A.mode===e&&A.text&&a("p",{class:"warning",role:"alert",children:A.text}),s&&(e==="login"||r?.name)&&a("button",{type:"button",class:"link",onClick:s,children:l("approving-log-in")}),e==="login"&&(c?a("button",{type:"button",class:"link",onClick:c,children:l("email-forgot")}):a(ca,{})),t.children,a(_e,{})]})}var ji=()=>Rn()&&In();function zi({link:t,isInviteOnly:e=!1,chatName:n="chatty",...o}){let[i,r]=E(!!o.name&&!o.fullName||ji()),s=i||e;return a("main",{class:"login",children:a(qt,{...o,mode:s?"login":"join",joinLabel:l("login-join"),offerLogin:()=>r(!0),introduction:a(T,{children:[a("h1",{children:a("bdi",{children:n})}),a("p",{children:la(t,!!o.provider?.name)})]}),children:a("small",{children:[!s&&l("login-nothing-needed")," ",e?!o.provider?.name&&l("login-ask-for-invitation"):a("button",{type:"button",class:"link",onClick:()=>r(!s),children:s?l("login-im-new-here"):l("login-i-have-an-account")})]})})})}function la(t,e){return t&&"message"in t?l("login-to-see-message"):!t&&!e&&ji()?j("login-home-screen",{button:a("b",{children:l("approving-log-in")})}):!t||!("room"in t)?l("login-slogan"):j("login-invited-to-room",{room:a("b",{children:a("bdi",{children:t.room})})})}d();f();var ua=1e3;function Hi(t){return Promise.race([da().then(t,()=>{}),new Promise(e=>setTimeout(e,ua))])}async function da(){let e=await(await fetch("/cluster.json")).json();return x.servers=[...e.pages??[],...e.direct??[]],{isInviteOnly:e.guests==="no",chatName:e.chat,hasEmail:e.email===!0}}d();f();d();f();d();f();d();f();d();f();var qi=["admin","imported","groups","invitations","rooms","default_rooms","settings","servers","apps","audit"],fa=[...qi,"account","add_people","app_passwords","approve","browse","connection","edit_profile","group","home_screen","invite","invite_to_room","members","notifications","restrictions","room_settings","second_factor","shortcuts","status","switcher","tokens","user_groups","webhooks"],pa=["activity","people","pins","profile","saved","search","thread","unread"],Jf=t=>qi.some(e=>e===t),Yf=t=>t?.kind==="saved"||t?.kind==="unread",ha=t=>fa.find(e=>e===t);function De({conversation:t,panel:e,dialog:n,viewer:o}){let i=t?"room"in t?`room/${t.room}`:`person/${t.person}`:"",r=new URLSearchParams;e&&r.set(e.kind,e.value),n&&r.set("dialog",n),o&&r.set("viewer",o);let s=r.toString();return`#/${i}${s&&`?${s}`}`}function se(t){let[,e,n]=/^#\/([^?]*)(.*)$/.exec(t)??[];if(e===void 0)return null;let[,o,i]=/^(room|person)\/([\w-]+)$/.exec(e)??[],r=new URLSearchParams(n),s=pa.find(c=>r.has(c));return{conversation:i===void 0?void 0:o==="room"?{room:i}:{person:i},panel:s&&{kind:s,value:r.get(s)??""},dialog:ha(r.get("dialog")),viewer:r.get("viewer")??void 0}}var Wt=({conversation:t,panel:e})=>De({conversation:t,panel:e}),ma=(t,e)=>t.panel?.kind===e.panel?.kind&&Wt({conversation:t.conversation})===Wt({conversation:e.conversation});function Fn(){let t=history.state;return t?.index===void 0?null:t}var Wi=()=>location.hash!==""&&!se(location.hash),$n=class{#e=[];#o=null;#n=null;#c=!1;#a=!1;#d=!1;start(e,n){let o=()=>{let r=se(location.hash);this.#o=null,this.#c=!0,r&&e(r)},i=()=>{if(this.#a=!1,!(!se(location.hash)||this.#r())){for(let r of this.#e.slice(Fn()?.dialogs??0).reverse())r();o()}};return this.#d=n,addEventListener("popstate",i),o(),()=>{removeEventListener("popstate",i),this.#o=null,Wi()||this.clearAddress()}}open(e){location.hash=De(e)}show(e){this.#o=e,this.#t()}addDialog(e){return this.#e.push(e),this.#t(),()=>{this.#e=this.#e.filter(n=>n!==e),this.#t()}}dismiss(){this.#c=!0}clearAddress(){history.replaceState(history.state,"",location.pathname+location.search),this.#t()}#t(){queueMicrotask(()=>{this.#o&&!this.#a&&!Wi()&&this.#i(this.#o)})}#i(e){let[n,o,i]=[De(e),this.#e.length,Fn()],r=this.#c;this.#c=!1,!i&&!this.#n&&this.#d&&e.conversation?(this.#s("replaceState",{},this.#u(0)),this.#s("pushState",e,this.#u(o))):i?n===location.hash&&o===i.dialogs?this.#n={route:e,entry:i}:!r&&this.#l(e)?this.#s("pushState",e,this.#u(o)):this.#s("replaceState",e,{...i,dialogs:o}):this.#s("replaceState",e,this.#u(o))}#l(e){if(!this.#n)return!1;let{route:n,entry:o}=this.#n,i=this.#e.length>o.dialogs;return o.dialogs>0?i:!(Wt(n)===o.below)&&(i||!ma(n,e))}#u(e){if(!this.#n)return{index:0,dialogs:e,below:null};let{route:n,entry:o}=this.#n;return{index:o.index+1,dialogs:e,below:o.dialogs>0?o.below:Wt(n)}}#s(e,n,o){history[e](o,"",De(n)),this.#n={route:n,entry:o}}#r(){let e=Fn();if(!e||!this.#n)return!1;let n=e.index<this.#n.entry.index,o=this.#e.length;if(this.#n.entry=e,!this.#o)return!1;let i=location.hash===De(this.#o)&&e.dialogs===o,r=n&&e.index>0&&e.dialogs>0&&e.dialogs>=o;return!i&&!r?!1:(this.#a=r,history.go(n?-1:1),!0)}},Vt=new $n;d();f();d();f();var Un=Nt(null);function ap(){let t=ot(Un);if(!t)throw new Error("useNavigation needs an App above it");return t}d();f();function Vi(t){let e=t.charAt(0).toUpperCase()+t.slice(1);return new RegExp("\\p{Sentence_Terminal}$","u").test(e)?e:l("files-sentence",{text:e})}d();f();var ga={close:"M6 6l12 12M18 6 6 18",edit:"M4 20l1-4L16 5l3 3L8 19z",inbox:"M4 13l2.5-8h11L20 13v6H4zM4 13h5l1 2.5h4l1-2.5h5",right:"M9 6l6 6-6 6",plus:"M12 5v14M5 12h14",more:"M5 12h.6M12 12h.6M19 12h.6",search:"M4 11a7 7 0 1 0 14 0 7 7 0 1 0-14 0M16 16l5 5",people:"M6 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M3 20a6.5 6.5 0 0 1 13 0M17 5a3.5 3.5 0 0 1 0 6.5M19 15q2 2 2 5",emoji:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M8.5 14.5q3.5 3.5 7 0M9 9.5v.5M15 9.5v.5",reply:"M9 7 4 12l5 5M4 12h10a6 6 0 0 1 6 6",thread:"M4 5h16v11H10l-4 4v-4H4zM8 9h8M8 12.5h5",copy:"M9 9h11v11H9zM5 15H4V4h11v1",link:"M9 15l6-6M11 7l2-2a4 4 0 0 1 6 6l-2 2M13 17l-2 2a4 4 0 0 1-6-6l2-2",pin:"M9 4h6l-1 6 4 4H6l4-4zM12 14v7",camera:"M4 8h3l2-3h6l2 3h3v11H4zM9 13a3 3 0 1 0 6 0 3 3 0 1 0-6 0",bell:"M6 16V11a6 6 0 0 1 12 0v5l2 2H4zM10 21h4",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4 8.5 8.5 0 1 0 20 14.5z",bookmark:"M7 4h10v17l-5-4-5 4z",check:"M5 12.5l4.5 4.5L19 7.5",unread:"M4 7h9M4 12h16M4 17h16M17 7a1.5 1.5 0 1 0 3 0 1.5 1.5 0 1 0-3 0",urgent:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7.5V13M12 16.2v.3",trash:"M5 7h14M10 7V4h4v3M7 7l1 13h8l1-13",add_person:"M6 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M3 20a6.5 6.5 0 0 1 13 0M19 8v6M16 11h6",hash:"M9 4 7 20M17 4l-2 16M4 9h16M4 15h16",lock:"M6 11h12v9H6zM8 11V8a4 4 0 0 1 8 0v3",star:"M12 3.5l2.6 5.6 6 .7-4.4 4.2 1.1 6-5.3-3-5.3 3 1.1-6-4.4-4.2 6-.7z",archive:"M3 5h18v4H3zM5 9v10h14V9M10 13h4",home:"M4 11l8-7 8 7v9H4z",back:"M15 5l-7 7 7 7",microphone:"M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM6 11a6 6 0 0 0 12 0M12 17v4",muted:"M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM6 11a6 6 0 0 0 12 0M12 17v4M4 4l16 16",headphones:"M4 14v-2a8 8 0 0 1 16 0v2M4 14h3v6H4zM17 14h3v6h-3z",answer:"M5 4h4l2 5-2.5 1.5q1.5 3.5 5 5L15 13l5 2v4l-1 1Q5 19 4 5z",hang_up:"M3 13q9-8 18 0l-2 3-4-2v-2.5q-3-1-6 0V14l-4 2z",video:"M3 7h12v10H3zM15 11l6-3v8l-6-3",screen:"M3 5h18v12H3zM9 21h6M12 14V8M9 11l3-3 3 3",full_screen:"M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5",up:"M6 15l6-6 6 6",down:"M6 9l6 6 6-6",stop:"M6 6h12v12H6z",play:"M8 5l11 7-11 7z",pause:"M8 5v14M16 5v14",format:"M3 18 8 6l5 12M5 14h6M21 12v6M15 15a3 3 0 1 0 6 0 3 3 0 1 0-6 0",bold:"M7 12h7a3.5 3.5 0 0 1 0 7H7V5h6a3.5 3.5 0 0 1 0 7",italic:"M10 5h8M6 19h8M14 5l-4 14",strikethrough:"M4 12h16M16.5 7C15 4 7.5 4 7.5 8.5M7.5 17c1.5 3 9 3 9-1.5",code:"M8 7l-5 5 5 5M16 7l5 5-5 5",code_block:"M3 4h18v16H3zM10 9l-3 3 3 3M14 9l3 3-3 3",quote:"M5 5v14M10 7h10M10 12h10M10 17h6",list:"M4 7h.6M4 12h.6M4 17h.6M9 7h11M9 12h11M9 17h11",numbered_list:"M4 6l2-1v5M4 14h3l-3 5h3M11 7h9M11 12h9M11 17h9",table:"M4 5h16v14H4zM4 10h16M4 14.5h16M11 5v14",language:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0h18M12 3q-8 9 0 18 8-9 0-18",file:"M6 3h8l4 4v14H6zM14 3v4h4",image:"M4 5h16v14H4zM4 16l5-5 8 8M15.5 9.5h.1",settings:"M4 7h3M12 7h8M4 17h8M17 17h3M7 7a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0M12 17a2.5 2.5 0 1 0 5 0 2.5 2.5 0 1 0-5 0",server:"M4 4h16v6H4zM4 14h16v6H4zM7.5 7h.1M7.5 17h.1",calendar:"M4 6h16v14H4zM4 10h16M8 4v4M16 4v4",forward:"M14 5l7 6-7 6v-4q-7-1-11 5 1-9 11-9z",flag:"M5 21V4h13l-3 4.5 3 4.5H5",poll:"M6 20v-9M12 20V4M18 20v-6",clock:"M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7v5l3 2"},ct=({name:t})=>a(_a,{path:ga[t]});function _a({path:t}){return a("svg",{class:"icon",viewBox:"0 0 24 24","aria-hidden":"true",children:a("path",{d:t})})}function Ki({icon:t,label:e,opensDialog:n,keepsFocus:o,isPressed:i,isDisabled:r,onClick:s}){return a("button",{type:"button",class:"icon-button","aria-label":e,title:e,"aria-haspopup":n?"dialog":void 0,"aria-pressed":i,disabled:r,onMouseDown:c=>o&&c.preventDefault(),onClick:c=>s(c.currentTarget),children:a(ct,{name:t})})}var ya=Nt([]);function Gi({skipsEarlier:t=!1}){let e=ot(ya),n=ot(Un),[o]=E(t?e.at(-1)?.id??0:0);return e.filter(({id:i})=>i>o).map(({id:i,title:r,reason:s,can_retry:c,conversation:u})=>a("div",{class:"failure",role:"alert",children:[a(ct,{name:"urgent"}),a("p",{children:[a("b",{children:r})," ",Vi(s)]}),c&&a("button",{type:"button",class:"secondary",onClick:()=>n?.act({prompt:{retry:i}}),children:l("failed-retry")}),u&&a("button",{type:"button",class:"secondary",onClick:()=>n?.go({open:u}),children:l("failed-show")}),a(Ki,{icon:"close",label:l("timeline-dismiss"),onClick:()=>n?.act({prompt:{dismiss:i}})})]},i))}var wa="textarea, input:not([type=search], [type=checkbox], [type=radio], [role=combobox])";function Kt({name:t,variant:e,beside:n,role:o,isHome:i=!1,onClose:r,children:s}){let c=Q(null),u=Q(!1),m=Q(new Set),p=()=>[...m.current].some(y=>y.isConnected&&y.value!==""),S=Q(r);return S.current=r,J(()=>i?void 0:Vt.addDialog(()=>S.current()),[i]),J(()=>{let y=c.current;if(!y)return;y.showModal(),e==="card"&&y.focus(),n&&va(y,n);let h=new ResizeObserver(()=>ba(y));return h.observe(y),()=>{h.disconnect(),y.close();let{activeElement:b}=document;b instanceof HTMLTextAreaElement&&(b.blur(),b.focus())}},[]),J(()=>{document.activeElement===document.body&&c.current?.focus()}),a("dialog",{ref:c,class:`dialog ${e}`,role:o,"aria-label":t,tabIndex:-1,onCancel:y=>{y.target===y.currentTarget&&(y.preventDefault(),r())},onClose:y=>y.currentTarget.isConnected&&r(),onPointerDown:y=>u.current=y.target===y.currentTarget,onClick:y=>u.current&&y.target===y.currentTarget&&!p()&&r(),onInput:({target:y,currentTarget:h})=>{y instanceof Element&&y.matches(wa)&&m.current.add(y),h.toggleAttribute("data-has-input",p())},children:[a("div",{class:"dialog-body",children:s}),a(Gi,{skipsEarlier:!0}),a("button",{type:"button",class:"close","aria-label":l("app-close"),onClick:r,children:a(ct,{name:"close"})})]})}var Be=8;function va(t,e){let{width:n,height:o}=t.getBoundingClientRect(),i=e.bottom+6,r=i+o+Be<innerHeight?i:Math.max(Be,e.top-o-6),s=Math.max(Be,Math.min(e.left,innerWidth-n-Be));t.style.setProperty("--top",`${String(r)}px`),t.style.setProperty("--left",`${String(s)}px`)}function ba(t){let{top:e,bottom:n}=t.getBoundingClientRect(),o=n+Be-innerHeight;o>0&&t.style.setProperty("--top",`${String(Math.max(Be,e-o))}px`)}function jn({nick:t,full_name:e}){return a("b",{children:a("bdi",{children:e?`${e} (@${t})`:t})})}function jp({session:t,offer:e,me:n}){let o=()=>t.act({account:"dismiss_identity_offer"}),i=rn([l("imported-public-rooms",{count:e.public_rooms}),l("imported-private-rooms",{count:e.private_rooms})]),r=a("b",{children:a("bdi",{children:["@",n]})});return a(Kt,{name:l("claim-title"),variant:"centered",onClose:o,children:[a("h2",{tabIndex:-1,autofocus:!0,children:l("claim-title")}),a(Ci,{session:t,request:()=>"claim_identity",submitLabel:l("claim-confirm"),onDone:o,children:[a("p",{children:j("claim-for",{name:a(jn,{...e})})}),a("p",{children:j("claim-effect",{account:r,rooms:i})})]}),a("button",{type:"button",class:"secondary",onClick:o,children:l("login-not-now")}),a("small",{children:l("claim-later")})]})}var zn={status:"valid",chat:null,creator:null,room:null,admits_newcomers:!0},Sa=3e3;async function xa(t){try{let e={authorization:`Bearer ${t}`},n=await fetch("/invitation.json",{headers:e});return n.ok?await n.json():zn}catch{return zn}}function Xi({link:t,isInviteOnly:e,...n}){let o="own"in t,i=o?t.own:t.join,[r,s]=E(),[c,u]=E(!!n.name&&!n.fullName);te(()=>{xa(i).then(s);let b=setTimeout(()=>s(N=>N??zn),Sa);return()=>clearTimeout(b)},[i]);let m=r?.status==="valid"?r:void 0,p=m!==void 0&&(m.admits_newcomers||!e),S=c||m!==void 0&&!p;if(te(()=>{m?.chat&&(document.title=m.chat)},[m]),!r)return a("p",{class:"waiting",children:l("app-loading")});let y=m?.identity,h=a(T,{children:[a(Ea,{preview:r,isOwners:o}),y&&a("p",{children:j("claim-for",{name:a(jn,{...y})})}),m&&!p&&a("p",{children:y?l("claim-admitted"):l("login-members-only")})]});return a("main",{class:"login invitation",children:a(qt,{...n,...y&&!n.name&&{name:y.nick,fullName:y.full_name},mode:S?"login":p?"join":"none",joinLabel:o?l("login-become-the-owner"):l("login-join"),offerLogin:()=>u(!0),introduction:h,children:[(p||!S)&&a("button",{type:"button",class:"secondary",onClick:()=>u(!S),children:S?l("login-im-new-here"):l("login-existing-account")}),m&&S&&a("small",{children:l("login-no-password-hint")}),!m&&!e&&a("button",{type:"button",class:"link",onClick:()=>location.replace("#"),children:l("login-continue-without-this-link")})]})})}var ka={expired:{link:"login-link-expired",invitation:"login-invitation-expired"},used_up:{link:"login-link-used-up",invitation:"login-invitation-used-up"},revoked:{link:"login-link-revoked",invitation:"login-invitation-revoked"},unknown:{link:"login-link-unknown",invitation:"login-invitation-unknown"}};function Ea({preview:t,isOwners:e}){if(t.status!=="valid")return a(T,{children:[a("h1",{children:l(ka[t.status][e?"link":"invitation"])}),a("p",{children:[t.status==="unknown"&&l("login-check-link")," ",e?j("login-new-owner-link",{command:a("code",{children:"chatty-server owner"})}):l("login-ask-sender")]})]});let{chat:n,creator:o,room:i}=t;return a(T,{children:[a("h1",{children:a("bdi",{children:n??(e?l("login-set-up-your-chat"):"chatty")})}),e?a("p",{children:l("login-owner-introduction")}):a("p",{children:Ma(t.creator_name??o,i)})]})}function Ma(t,e){let n=o=>a("b",{children:a("bdi",{children:o})});return t===null?e===null?l("login-invited"):j("login-invited-room",{room:n(e)}):e===null?j("login-invited-by",{creator:n(t)}):j("login-invited-by-room",{creator:n(t),room:n(e)})}d();f();function Fe(t){if(se(t))return null;if(t.startsWith("#message/"))return{message:t.slice(1)};if(t.startsWith("#call/"))return{call:t.slice(6)};let[,e]=/^#person\/([\w-]+)$/.exec(t)??[];if(e!==void 0)return{person:e};let[,n,o]=/^#(join|own)\/(\w+)$/.exec(t)??[];if(o!==void 0)return n==="own"?{own:o}:{join:o};try{let i=decodeURIComponent(t.slice(1));return i?{room:i}:null}catch{return null}}var Hn=t=>t!==null&&("join"in t||"own"in t),Ji=(t,e=location.origin)=>`${e}/#${encodeURIComponent(t)}`,Yi=t=>`${location.origin}/#person/${t}`,Zi=t=>`${location.origin}/#${t}`;function th(t,e){if(t.ctrlKey||t.metaKey||t.shiftKey||t.altKey)return null;let n=t.target instanceof Element?t.target.closest("a"):null,o=n?.pathname==="/"&&e(n.origin)?Fe(n.hash):null;return o&&"message"in o?o.message:null}function nh(t,e=location.origin){let n=/\w+\/\w+$/.exec(t[0]??"")?.[0];if(n===void 0)return;let o=r=>r.startsWith("https://"),i=`${e}/#${n}`;return[i,...t].find(o)??i}d();f();var lt=6e4,Qi=10080*lt,Aa=105,er=()=>new Intl.DateTimeFormat().resolvedOptions().timeZone;function ah(t,e){let n=new Intl.DateTimeFormat("en-GB",{timeZone:t,timeZoneName:"longOffset"}),o=s=>{let[,c="",u=0,m=0]=/GMT([+-])(\d+):(\d+)/.exec(n.format(s))??[];return(c==="-"?-1:1)*(Number(u)*60+Number(m))},i=e-e%lt,r=[[0,o(i)]];for(let s=0;s<Aa;s++){let[c,u]=[i+s*Qi,i+(s+1)*Qi],m=o(u);if(m!==r.at(-1)?.[1]){for(;u-c>lt;){let p=c+Math.floor((u-c)/lt/2)*lt;o(p)===m?u=p:c=p}r.push([u,m])}}return r.slice(0,16)}d();f();d();f();d();f();function nr(t,e){let n=`${t.tag} ${String(t.data.time_ms)}`;return{...t,tag:n,data:{...t.data,round:e},requireInteraction:!0,silent:!1}}var or=t=>t.split(" ")[0];async function ir(t,e,n){let o=await t.getNotifications({tag:n.tag}).catch(()=>[]),i=o.at(-1),r=i?.data,s=n.data.time_ms-(r?.time_ms??-1)||(n.data.round??0)-(r?.round??0),c=s>0,u={renotify:c,silent:n.silent===!0||!c},m=i&&s<0?i:void 0,p=m&&{body:m.body,data:m.data};for(let S of o)S.close();await t.showNotification(m?.title??e,{...n,...u,...p})}var tr="notification target",Ta="/notification-target";async function dh(){try{let t=await caches.match(Ta,{cacheName:tr});if(t===void 0)return;let e=await t.json();return await caches.delete(tr),e.until_ms>Date.now()?e:void 0}catch{return}}d();f();var mh=t=>t.unread+t.mentions>0,gh=t=>"person"in t.id||t.group!==null,Ca=t=>t.reduce((e,n)=>e+n.mentions,0);function _h({conversations:t,activity:e,plans:n,reports:o}){let i=[...n?.reminders.filter(r=>r.is_due)??[],...n?.scheduled.filter(r=>r.failure!==null)??[],...o?.queue??[]];return Math.max(e?.unread??0,Ca(t)+i.length)}var rr=t=>t<100?String(t):"99+";d();f();function $e(t){return"room"in t?`#${t.room}`:`@${t.person}`}var Ue=t=>t.show({count:0,last:null}).connection;function Pe(t,e,n){return new Promise(o=>{let i=t.onChange(()=>e()&&r()),r=()=>{i(),o()};n!==void 0&&setTimeout(r,n),e()&&r()})}var Na=2e3,La=200;function Nh(t,e,n){document.title=`${t?`(${rr(t)}) `:""}${e?`${e} \xB7 `:""}${n??"chatty"}`;let o=document.querySelector('link[rel="icon"]'),i=t?"/icon-calls.svg":"/icon.svg";o&&o.getAttribute("href")!==i&&o.setAttribute("href",i),"setAppBadge"in navigator&&navigator.setAppBadge(t).catch(()=>{})}var Lh=()=>"Notification"in window&&Notification.permission!=="denied",Gt=()=>"Notification"in window&&Notification.permission==="granted"&&!x.hasDisabledNotifications,Rh=()=>!x.wasAskedToNotify&&(Di()||"Notification"in window&&Notification.permission==="default");async function Ih(){return x.wasAskedToNotify=!0,"Notification"in window&&await Notification.requestPermission()==="granted"}var ut=new Map,Ra=({link:t,conversation:e})=>t===null?{open:e}:{open_message:t};function Oh(t,e){let{conversation:n,is_urgent:o}=t,i=Gt(),r=performance.now();for(let[h,b]of ut)r-b>=Na&&ut.delete(h);let s=$e(n);if(!i&&!x.hasSound||!o&&ut.has(s)||(x.hasSound&&(o||ut.size===0)&&Ia(),ut.set(s,r),!i))return;let c="room"in n?l("push-title",{author:t.author,room:t.name}):t.author,u=o?l("push-urgent",{title:c}):c,m=t.link===null?{link:"room"in n?Ji(t.roomName??t.name):Yi(n.person)}:{link:Zi(t.link),message:t.link},p={body:t.text.slice(0,La),tag:s,icon:"/icon-192.png",data:{go:n,...m,time_ms:t.time_ms}},S=o?nr(p,t.round):p,y=async()=>ir(await navigator.serviceWorker.ready,u,S);if("serviceWorker"in navigator&&navigator.serviceWorker.controller){y();return}try{let h={...S,renotify:!0},b=new Notification(u,h);b.onclick=()=>{window.focus(),b.close(),e(Ra(t))}}catch{y()}}function Dh(t){!Gt()||!("serviceWorker"in navigator)||navigator.serviceWorker.ready.then(e=>e.getNotifications()).then(e=>e.filter(({tag:n})=>or(n)===$e(t))).then(e=>e.forEach(n=>n.close()))}var ce;function Ia(t=[587,880]){ce?.state==="suspended"&&(ce.close(),ce=void 0),ce??=new AudioContext,ce.resume().catch(()=>{});for(let[e,n]of t.entries()){let o=ce.currentTime+e*.09,i=ce.createOscillator(),r=ce.createGain();i.frequency.value=n,r.gain.setValueAtTime(1e-4,o),r.gain.exponentialRampToValueAtTime(.12,o+.01),r.gain.exponentialRampToValueAtTime(1e-4,o+.22),i.connect(r).connect(ce.destination),i.start(o),i.stop(o+.25)}}var Oa=2e3,ar=()=>"serviceWorker"in navigator&&"PushManager"in window,sr=t=>Array.from(new Uint8Array(t??new ArrayBuffer(0)),e=>e.toString(16).padStart(2,"0")).join(""),Da=t=>Uint8Array.from(t.match(/../g)??[],e=>parseInt(e,16));async function zh(t){if(!ar())return!0;try{let{pushManager:e}=await navigator.serviceWorker.ready;return await navigator.locks.request("chatty push",()=>Gt()?Ba(t,e):qn(t,e)),!0}catch{return!1}}async function Ba(t,e){let{key:n,account:o}=t.show({count:0,last:null}).push;if(n===null||o===null)return;let i=`${o} ${n}`;x.pushOwner!==i&&await qn(t,e),x.pushOwner=i;let r=await e.subscribe({userVisibleOnly:!0,applicationServerKey:Da(n)}),[s,c]=[sr(r.getKey("p256dh")),sr(r.getKey("auth"))];t.act({subscribe_push:[r.endpoint,s,c]})}async function qn(t,e){let n=await e.getSubscription();n!==null&&(t.act({unsubscribe_push:n.endpoint}),await n.unsubscribe())}async function cr(t){if(!ar())return;let e=async()=>{let n=await navigator.serviceWorker.getRegistration();if(n){for(let o of await n.getNotifications())o.close();await qn(t,n.pushManager)}};await Promise.race([e().catch(()=>{}),new Promise(n=>setTimeout(n,Oa))])}d();f();var Fa=3*864e5;function Wn(){"storage"in navigator&&navigator.storage.persist().catch(()=>{})}function Xh({isOwner:t,onAccept:e}){let[n,o]=E(()=>Date.now()-x.passwordSnoozedAt<Fa);return te(Wn,[]),n?null:a("section",{class:"banner password-reminder","aria-label":l("login-password-reminder"),children:[a("p",{role:"status",children:t?l("login-reminder-owner"):l("login-reminder")}),a("button",{class:"primary",onClick:e,children:l("app-set-a-password")}),a("button",{class:"subtle",onClick:()=>{x.passwordSnoozedAt=Date.now(),o(!0)},children:l("login-not-now")})]})}d();f();var $a="0123456789abcdefghjkmnpqrstvwxyz",Ua=32;function Vn(t){let e=/^#reset\/(.*)$/.exec(t)?.[1]?.toLowerCase();if(e===void 0)return null;let n=Array.from(e,c=>$a.indexOf(c)),o=n.map(c=>c.toString(2).padStart(5,"0")).join(""),[i=0,...r]=(o.match(/.{8}/g)??[]).map(c=>parseInt(c,2)),s=!n.includes(-1)&&r.length===i+Ua;return{secret:e,name:s?new TextDecoder().decode(new Uint8Array(r.slice(0,i))):null}}function lr({name:t,current:e,reset:n,cancel:o}){let[i,r]=E(""),[s,c]=E(""),[u,m]=E(!1),[p,S]=E(""),y=Q(null);return J(()=>y.current?.focus(),[]),a("main",{class:"login",children:a("form",{onSubmit:b=>{if(b.preventDefault(),!u){if(i!==s){S(l("reset-mismatch"));return}m(!0),S(""),n(i,S).catch(N=>{S(N instanceof Error?N.message:String(N)),m(!1)})}},children:[a(ge,{}),a("h1",{children:l("reset-title")}),t===null?a("p",{role:"alert",children:l("reset-incomplete")}):a(T,{children:[a("p",{children:j("reset-choose",{name:a("b",{children:a("bdi",{children:t})})})}),e!==""&&e.toLowerCase()!==t.toLowerCase()&&a("p",{class:"warning",children:j("reset-logs-out",{name:a("bdi",{children:e})})}),a("input",{type:"text",value:t,autocomplete:"username",hidden:!0,readOnly:!0}),a("label",{children:[a("small",{children:l("app-new-password")}),a("input",{type:"password",ref:y,value:i,onInput:b=>r(b.currentTarget.value),required:!0,autocomplete:"new-password"})]}),a("label",{children:[a("small",{children:l("reset-repeat-the-password")}),a("input",{type:"password",value:s,onInput:b=>c(b.currentTarget.value),required:!0,autocomplete:"new-password",enterkeyhint:"go"})]}),a("button",{class:"primary","aria-disabled":u,children:u?l("reset-saving"):l("reset-set-password")})]}),p&&a("p",{class:"warning",role:"alert",children:p}),a("button",{type:"button",class:"link",onClick:o,children:l("app-cancel")}),a(_e,{})]})})}d();f();d();f();function ja({title:t,action:e,children:n,onConfirm:o,onClose:i}){return Fo(a(Kt,{name:t,variant:"centered confirm",role:"alertdialog",onClose:i,children:[a("h2",{children:t}),a("p",{children:n}),a("div",{class:"dialog-buttons",children:[a("button",{type:"button",class:"secondary",autofocus:!0,onClick:i,children:l("app-cancel")}),a("button",{type:"button",class:"primary danger",onClick:r=>{r.detail>1||(i(),o())},children:e})]})]}),document.body)}function ur({label:t,variant:e="warning",...n}){let[o,i]=E(!1);return a(T,{children:[a("button",{type:"button",class:e,"aria-haspopup":"dialog",onClick:()=>i(!0),children:t??`${n.action}\u2026`}),o&&a(ja,{...n,onClose:()=>i(!1)})]})}d();f();d();f();d();f();var dt=class extends Error{refusal;constructor(e,n){super(e),this.refusal=n}},ft=t=>t instanceof dt?t.refusal:null;function dr(t){let{status:e,security:n}=t.accountState();if(typeof e=="object")return new dt(e.failed,n.refusal);let o=Ue(t);return o!=="connected"&&"closed"in o?new dt(o.closed,null):null}async function je(t){let e=()=>t.accountState().status!=="pending"&&Ue(t)==="connected";await Pe(t,()=>dr(t)!==null||e());let n=dr(t);if(n)throw n}var _m=t=>e=>(t.act({account:{security:e}}),je(t)),Xt=()=>Array.from(crypto.getRandomValues(new Uint8Array(32)),t=>t.toString(16).padStart(2,"0")).join("");function pt({known:t,change:e,submitLabel:n,send:o,children:i}){let[r,s]=E(t.name??""),[c,u]=E(t.password??""),[m,p]=E(t.needsCode?"":null),S=typeof e=="object"&&"enrol"in e;return a(ve,{submit:async()=>{let h={name:rt(r),password:c,code:m?.trim()??"",change:e??null};try{await o({log_in:h})}catch(b){if(ft(b)!=="code_required"||m!==null)throw b;p("")}},submitLabel:n,children:[i,t.name===void 0?a(ye,{name:l("app-nickname"),value:r,set:s,fill:"username"}):a("input",{type:"text",value:r,autocomplete:"username",hidden:!0,readOnly:!0}),t.password===void 0&&a(ye,{name:l("app-password"),type:"password",value:c,set:u,fill:"current-password"}),m!==null&&a(ye,{name:l(S?"factor-old-code":"factor-code"),value:m,set:p,fill:"one-time-code"})]})}d();f();var za=4;function fr({text:t,label:e}){let[n,o]=E([]);if(te(()=>{import("./part-dist-PLYVW7U4.js").then(({encode:r})=>o(r(t,{border:za}).data)).catch(()=>o(null))},[t]),!n)return null;let i=n.flatMap((r,s)=>r.map((c,u)=>c?`M${String([u,s])}h1v1h-1z`:""));return a("svg",{class:"qr-code",role:"img","aria-label":e,viewBox:[0,0,n.length,n.length].join(" "),children:a("path",{d:i.join("")})})}function pr({session:t,known:e,send:n}){let[o]=E(Xt),[i,r]=E(null),[s,c]=E(!1),[u,m]=E("");return J(()=>{t.act({account:{security:{prepare_factor:{seed:o,name:e.name??x.name}}}}),r(t.accountState().security.new_factor),t.act({account:{security:"forget_secrets"}})},[]),i?s?a(T,{children:[a("p",{children:l("factor-scan")}),a(fr,{text:i.uri,label:l("factor-qr-code")}),a("code",{class:"factor-key",children:i.key.replace(/.{4}(?=.)/g,"$& ")}),a("a",{href:i.uri,children:l("factor-open-app")}),a(pt,{known:e,send:n,change:{enrol:{seed:o,code:u}},submitLabel:l("factor-turn-on"),children:a(ye,{name:l("factor-new-code"),value:u,set:m,fill:"one-time-code",isNumeric:!0})}),a("small",{children:l("factor-logs-out")})]}):a(Ha,{codes:i.recovery_codes,onSaved:()=>c(!0)}):null}function Ha({codes:t,onSaved:e}){let[n,o]=E(!1),{run:i,alert:r}=we(),s=`${t.join(`
`)}
`,c=async()=>{await navigator.clipboard.writeText(s),o(!0)};return a(T,{children:[a("p",{children:l("factor-save-codes")}),a("ul",{class:"recovery-codes",children:t.map(u=>a("li",{children:a("code",{children:u})},u))}),a("div",{class:"button-row",children:[a("button",{class:"secondary","aria-live":"polite",onClick:()=>i(c),children:n?l("inviting-copied"):l("security-copy")}),a("a",{class:"secondary",download:"chatty-recovery-codes.txt",href:`data:text/plain,${encodeURIComponent(s)}`,children:l("factor-download")})]}),r,a("button",{class:"primary",onClick:e,children:l("factor-codes-saved")})]})}var qa=3e4;function hr(t){let{step:e,session:n,cancel:o,leave:i}=t,[,r]=kn(s=>s+1,0);return J(()=>n?.onChange(()=>r(void 0)),[n]),a("main",{class:"login security",children:a("div",{class:"login-step",children:[a(ge,{}),a(Wa,{...t}),i?a(ur,{label:l("account-log-out-browser-button"),variant:"link",title:l("account-log-out-browser"),action:l("app-log-out"),onConfirm:i,children:l("signin-log-out-warning")}):a("button",{class:e.kind==="failed"?"primary":"link",onClick:o,children:e.kind==="failed"||e.kind==="forgot"?l("signin-back"):l("app-cancel")}),a(_e,{})]})})}function Wa(t){let{step:e,session:n,send:o}=t;switch(e.kind){case"code":return a(T,{children:[a("h1",{children:l("factor-title")}),a("p",{children:l("factor-code-introduction")}),a(pt,{known:{...e.known,needsCode:!0},submitLabel:l("app-log-in"),send:o}),a("small",{children:l("factor-lost")})]});case"enrol":return a(T,{children:[a("h1",{children:l("factor-title")}),a("p",{children:l("factor-required")}),n&&a(pr,{session:n,send:o,known:e.known}),t.leave&&a("button",{class:"link",onClick:t.cancel,children:l("factor-done-elsewhere")})]});case"first_login":return a(Va,{...t,...e.confirmation});case"link":return a(gr,{...t,...e.confirmation});case"approval":return a(Ka,{...t});case"forgot":return a(Ri,{});case"expired":return a(Ga,{...t});case"failed":return a(T,{children:[a("h1",{children:l("signin-failed")}),a("p",{class:"warning",role:"alert",children:e.reason}),e.details&&a("details",{children:[a("summary",{children:l("signin-details")}),a("small",{lang:"en",children:e.details})]})]})}}var mr=(t,e,n)=>()=>t({provider_log_in:{proof:e,account:n}});function Va(t){let{session:e,provider:n,proof:o,name:i,send:r}=t,[s,c]=E(!1);return a(T,{children:[s?a(gr,{...t}):a(T,{children:[a("h1",{children:j("signin-welcome",{name:a("bdi",{children:i})})}),a("p",{children:l("signin-first-login",{provider:n})}),e?.accountState().is_guest&&a("p",{class:"warning",children:l("account-switch-warning")}),a(ve,{submitLabel:l("signin-create"),submit:mr(r,o,"create")})]}),a("button",{class:"secondary",onClick:()=>c(!s),children:s?l("login-im-new-here"):l("login-existing-account")})]})}function gr({step:t,session:e,provider:n,proof:o,name:i,send:r}){let[s]=E(()=>e?.accountState()),c=t.kind==="link"?s?.security.status:void 0;return a(T,{children:[a("h1",{children:l("signin-link-to",{provider:n})}),a("p",{children:l("signin-link-effect",{provider:n,name:i})}),s?.is_guest||c?.has_password===!1?a(ve,{submitLabel:l("signin-link-this"),submit:mr(r,o,"link_guest")}):a(T,{children:[a(pt,{known:{name:c?.name,needsCode:c?.has_second_factor},change:{link_provider:o},submitLabel:l("signin-link"),send:r}),t.kind!=="link"&&a("small",{children:l("signin-link-elsewhere")})]})]})}function Ka({session:t,send:e}){let{run:n,alert:o}=we(),i=()=>n(()=>e({await_approval:Xt()}));return te(i,[]),a(T,{children:[a("h1",{children:l("approving-log-in")}),a("p",{children:j("approving-instructions",{menu:a("b",{children:l("account-my-account")}),button:a("b",{children:l("approving-title")})})}),o?a(T,{children:[o,a("button",{class:"primary",onClick:i,children:l("approving-new-code")})]}):a(T,{children:[a("code",{class:"approval-code",role:"status",children:t?.accountState().security.approval_code}),a("small",{children:l("approving-waiting")})]})]})}function Ga({provider:t,resume:e}){return te(()=>{let n,o=()=>{n??=e().catch(()=>n=void 0)},i=setInterval(o,qa);return addEventListener("focus",o),()=>{clearInterval(i),removeEventListener("focus",o)}},[]),a(T,{children:[a("h1",{children:l("signin-expired")}),a("p",{children:l("signin-expired-introduction")}),a(Ht,{provider:t,purpose:"renew"})]})}var Xn=5e3,Xa=3e4,_r=$i(),yr=location.search==="?login=approval";yr&&history.replaceState(null,"",location.pathname+location.hash);var L={stage:{kind:"starting"}},Y={provider:null,policy:{isInviteOnly:!1,chatName:void 0,hasEmail:!1}},le=(...t)=>t.includes(L.stage.kind);async function Jn(){Y.chat=await import("./part-app-F6RMZQHI.js"),er()}function wr(){mo(Promise.all([Jn(),vn()]))}async function mt(t,e){let n={...t,device:x.device,link:se(location.hash)?"":location.hash.slice(1),checks_name:!0,servers:x.servers};return L.refusal=void 0,L.session?(await L.session.signIn(n),L.session):(L.session=await Ut.open(n,void 0,e),x.servers=L.session.origins(),le("step")&&Me(),L.session.onLoginRequired((o,i)=>{if(i==="deleted"&&L.session){x.logoutReason=`${o.charAt(0).toUpperCase()}${o.slice(1)}.`,Jt(L.session);return}L.refusal=i,i==="locked"&&(x.logoutReason=o);let{stage:r}=L;if(r.kind==="reset"||r.kind==="step"&&(r.step.kind!=="expired"||i==="expired"))return;let s=L.session?.accountState().security.status?.name;i==="expired"?ue({kind:"expired"},!0):i==="factor_required"?ue({kind:"enrol",known:{name:s}},!0):Zn(x.logoutReason||o)}),L.session)}async function Ja(){let t={isShown:!1},e=await mt({name:x.name},async n=>{L.session=n,await Jn(),t.isShown=Ya(n.show({count:0,last:null}).active?.id),t.isShown&&Gn(n)});t.isShown||Gn(e)}function Ya(t){let e=se(location.hash)?.conversation;return e?re(e,t):Fe(location.hash)===null}async function Za({fullName:t="",...e}){x.pendingFullName=t;let n=await mt(e),o=je(n).catch(i=>{if(!vr(i,e))throw L.refusal==="name_taken"?new at(Oe(i)):i});await Promise.race([o,new Promise(i=>setTimeout(i,Xn))]),le("step")||Yn(n,e.name)}async function Kn(t){let{stage:e}=L,n=await mt(t);await je(n),L.stage===e&&(x.pendingFullName="",Yn(n,n.show({count:0,last:null}).me))}function vr(t,e){let n=ft(t);return n!=="code_required"&&n!=="factor_required"?!1:(ue({kind:n==="code_required"?"code":"enrol",known:e}),!0)}function ue(t,e=!1){L.stage={kind:"step",step:t},br();let n=L.session;ae(()=>a(hr,{step:t,session:L.session,provider:Y.provider?.name??l("signin-provider"),send:o=>Kn({login:o}),resume:()=>Kn({}),cancel:()=>location.reload(),leave:e&&n?()=>{Jt(n)}:void 0},t))}function br(){Y.provider||Bn().then(t=>{Y.provider??=t,t?.name&&Me()})}async function Qa(t){let{purpose:e}=t;ae(()=>a("p",{class:"waiting",children:l("login-connecting")}));let n=await Ui(t);if(x.loginHint=n.hint??"",e==="link"){let r=await mt({name:x.name});await je(r),r.act({account:"load_account"}),await Pe(r,()=>r.accountState().security.status!==null,Xn),ue({kind:"link",confirmation:n});return}let o=e==="login"?"existing":"current",i={login:{provider_log_in:{proof:n.proof,account:o}}};await Kn(i).catch(r=>{if(ft(r)!=="no_account"||e!=="login")throw r;ue({kind:"first_login",confirmation:n})})}function ec(t){ue({kind:"failed",reason:Oe(t),details:t instanceof st?t.details:""})}function Yn(t,e){x.name=e,x.logoutReason="",Wn(),Gn(t)}function tc({secret:t,name:e}){L.stage={kind:"reset"};let n=async(o,i)=>{let r=await mt({name:e??"",password:o,reset:t}),s=setInterval(()=>{let c=Ue(r);c!=="connected"&&"connecting"in c&&i(l("app-still-trying"))},Xn);try{await je(r)}catch(c){if(!vr(c,{name:e??"",password:o}))throw c}finally{clearInterval(s)}x.pendingFullName="",ht(),le("step")||Yn(r,e??"")};ae(()=>a(lr,{name:e,reset:n,cancel:Sr,current:x.name}))}function Sr(){ht(),location.reload()}function Gn(t){L.stage={kind:"chat"};let e=Fe(location.hash);xr(t,e),Hn(e)?Pe(t,()=>Ue(t)==="connected").then(ht):(ht(),e&&kr(t,e))}function xr(t,e){let n=e!==null&&"own"in e;Y.chat||Jn().then(Me,Er),ae(()=>Y.chat&&a(Y.chat.App,{session:t,leave:()=>{Jt(t)},isNewOwner:n}))}async function Jt(t){await cr(t),await t.forget(),x.name="",x.pendingFullName="",x.passwordSnoozedAt=0,x.collapsedSections=[],x.recentConversations=[],x.checklist=[],x.loginHint="",ae(()=>null),location.reload()}async function Zn(t=""){L.stage={kind:"login"},br(),await(Y.policyWait??=Hi(e=>{Y.policy=e,Me()})),nc(t)}function nc(t){if(!le("login"))return;let{hash:e}=location,n=Fe(e),o={reason:t,signIn:Za,awaitApproval:()=>ue({kind:"approval"}),requestReset:Y.policy.hasEmail?()=>ue({kind:"forgot"}):void 0,name:x.name,fullName:x.name&&x.pendingFullName};ae(()=>Hn(n)?a(Xi,{link:n,provider:Y.provider,isInviteOnly:Y.policy.isInviteOnly,...o},e):a(zi,{link:n,provider:Y.provider,...Y.policy,...o},e))}function ht(){let t=Fe(location.hash);return se(location.hash)||Vt.clearAddress(),t}async function kr(t,e){let n=()=>t.show({count:0,last:null});if("person"in e){let o=$e(e),i=()=>n().conversations.some(c=>$e(c.id)===o),r=new Promise(c=>addEventListener("input",()=>c("typed"),{capture:!0,once:!0}));await Promise.race([Pe(t,i,Xa),r])!=="typed"&&i()&&t.act({open:e});return}await Pe(t,()=>n().active!==null),"room"in e?t.act({open_by_name:e.room}):"call"in e?t.act({call:{open:e.call}}):"message"in e?t.act({open_message:e.message}):t.act({request:"own"in e?{claim_ownership:e.own}:{accept_invitation:e.join}})}function Er(t){let e=Oe(t);ae(()=>a("p",{class:"waiting",children:l("app-start-failed",{reason:e})}))}Oi();var Mr=x.name!=="";Mr&&wr();Pi(t=>{Me(),t&&le("starting","chat")&&L.session?.reloadIfSafe()}).then(()=>{let t=Vn(location.hash),e=Ln(location.hash);t?tc(t):e?(L.stage={kind:"email_link"},ae(()=>a(Ii,{link:e,close:Sr}))):_r?Qa(_r).catch(ec):x.name?Ja().catch(Er):yr?ue({kind:"approval"}):Zn(x.logoutReason),Mr||wr()});addEventListener("input",()=>{L.session||wn()});Mi(()=>{L.session&&!le("login")&&Jt(L.session)});addEventListener("hashchange",()=>{if(le("reset","email_link")||Vn(location.hash)||Ln(location.hash)){location.reload();return}if(le("step"))return;if(le("login")){Zn();return}let t=x.name&&L.session?ht():null;!t||!L.session||(xr(L.session,t),kr(L.session,t))});export{Ce as a,l as b,Ve as c,rn as d,os as e,sn as f,j as g,ml as h,T as i,Mt as j,Bo as k,Nt as l,Fo as m,$o as n,Il as o,Jo as p,me as q,re as r,Re as s,E as t,kn as u,te as v,J as w,Q as x,yi as y,Lu as z,ot as A,Ru as B,a as C,ge as D,x as E,_e as F,Ci as G,ye as H,kd as I,it as J,Ed as K,ea as L,Md as M,ta as N,Oe as O,Pd as P,we as Q,ve as R,Rn as S,In as T,Di as U,Ht as V,ca as W,Jf as X,Yf as Y,ha as Z,se as _,Vt as $,Un as aa,ap as ba,Vi as ca,ct as da,_a as ea,Ki as fa,ya as ga,Gi as ha,Kt as ia,jp as ja,Ji as ka,Zi as la,th as ma,nh as na,er as oa,ah as pa,dh as qa,mh as ra,gh as sa,Ca as ta,_h as ua,rr as va,$e as wa,Nh as xa,Lh as ya,Gt as za,Rh as Aa,Ih as Ba,Ra as Ca,Oh as Da,Dh as Ea,Ia as Fa,ar as Ga,zh as Ha,Xh as Ia,ja as Ja,ur as Ka,ft as La,je as Ma,_m as Na,pt as Oa,fr as Pa,pr as Qa};
