import { effect, signal } from "@preact/signals";
import { settings } from "../settings.ts";
import { closeLogin, isLoginOpen, openLogin } from "./open-logins.ts";

// A login ends in one way: the tab reloads. That discards everything that the login has left in memory, such as values,
// drafts, dialogs and Undo notices, so no other module has to clean up.

const storageKey = "disco-token";
/** Tells the reloaded page that the agent has rejected the previous token. */
const rejectedKey = "disco-token-rejected";

/**
 * `disco ui` passes the token in the URL fragment, which browsers never send to a server. The fragment is removed right
 * away, so that the user does not share the token by copying the URL.
 */
const tokenFromUrl = new URLSearchParams(location.hash.slice(1)).get("token") ?? "";
if (tokenFromUrl !== "") {
	history.replaceState(null, "", location.href.replace(/#.*/, ""));
	// Encoded, a token with a stray character is unknown to the agent, instead of making every request fail.
	storeForTab(isSendable(tokenFromUrl) ? tokenFromUrl : encodeURIComponent(tokenFromUrl));
}

/** The token that requests send. Empty without a login. */
export const token = signal(storedToken());

/** Whether the login has ended. Until the reload is complete, the tab shows nothing and sends nothing. */
export const hasLoginEnded = signal(false);

/** Whether this page was loaded because the agent had rejected the previous token. */
export const wasTokenRejected = sessionStorage.getItem(rejectedKey) !== null;
sessionStorage.removeItem(rejectedKey);

/** Connects the tabs that have the same token. The token is in its name, so that no other tab can listen. */
let sameLogin: BroadcastChannel | undefined;

/** Returns whether a text fits into an HTTP header. Otherwise, `fetch` fails as it does without a connection. */
export function isSendable(secret: string): boolean {
	return /^[ -~\u00a0-\u00ff]*$/.test(secret);
}

function storeForTab(secret: string): void {
	openLogin(secret);
	sessionStorage.setItem(storageKey, secret);
}

/** It first removes a token that has logged out while this tab was not loaded. */
function storedToken(): string {
	const own = sessionStorage.getItem(storageKey);
	if (own && !isLoginOpen(own)) sessionStorage.setItem(storageKey, "");
	return sessionStorage.getItem(storageKey) ?? localStorage.getItem(storageKey) ?? "";
}

/** Stores the token for this tab only, or permanently in this browser if `isPersistent` is set. */
export function logIn(secret: string, isPersistent: boolean): void {
	removeStoredToken();
	if (isPersistent) localStorage.setItem(storageKey, secret);
	else storeForTab(secret);
	if (token.peek() === "" || token.peek() === secret) token.value = secret;
	else reload();
}

/** Ends the login in all tabs that have it, and removes any token that the browser would keep. */
export function logOut(): void {
	localStorage.removeItem(storageKey);
	closeLogin(token.peek());
	sameLogin?.postMessage(false);
	endLogin(/* isRejected */ false);
}

/** Ends the login in all tabs that have it, because its token no longer exists. */
export function dropRejectedToken(): void {
	sameLogin?.postMessage(true);
	endLogin(/* isRejected */ true);
}

function endLogin(isRejected: boolean): void {
	if (hasLoginEnded.peek()) return;

	removeStoredToken();
	// An empty token keeps this tab from continuing with the permanent login of another tab.
	if (storedToken() !== "") sessionStorage.setItem(storageKey, "");
	if (isRejected) sessionStorage.setItem(rejectedKey, "1");
	// The query can contain the words of a search for values.
	history.replaceState(null, "", location.pathname);
	reload();
}

function removeStoredToken(): void {
	sessionStorage.removeItem(storageKey);
	if (localStorage.getItem(storageKey) === token.peek()) localStorage.removeItem(storageKey);
}

function reload(): void {
	hasLoginEnded.value = true;
	location.reload();
}

/** Ends this tab's login when another tab does. */
export function followOtherTabs(): void {
	effect(() => {
		if (token.value === "") return;
		const channel = new BroadcastChannel(`${storageKey} ${token.value}`);
		channel.onmessage = ({ data }) => endLogin(data === true);
		sameLogin = channel;
	});

	// `pageshow` also occurs when the Back button restores a page from memory.
	for (const event of ["storage", "pageshow"])
		addEventListener(event, () => {
			if (token.peek() !== "" && token.peek() !== storedToken()) endLogin(/* isRejected */ false);
		});
}

/** Changes with a login, and with the token's permissions, so that pages discard the data that they have read. */
export const loginGeneration = signal(0);

export function discardLoadedData(): void {
	loginGeneration.value = loginGeneration.peek() + 1;
}

token.subscribe(discardLoadedData);

/**
 * Returns whether ACLs are enabled and the user is not logged in. Pages must then assume that entries may be missing,
 * because the agent does not report to anonymous clients whether it has filtered any out.
 */
export function isAnonymous(): boolean {
	return settings.acls && token.value === "";
}
