import { signal } from "@preact/signals";
import { settings } from "../settings.ts";

const storageKey = "disco-token";

/**
 * `disco ui` passes the token in the URL fragment, which browsers never send to a server. The fragment is removed right
 * away, so that the user does not share the token by copying the URL.
 */
const tokenFromUrl = new URLSearchParams(location.hash.slice(1)).get("token") ?? "";
if (tokenFromUrl !== "") {
	history.replaceState(null, "", location.href.replace(/#.*/, ""));
	sessionStorage.setItem(storageKey, tokenFromUrl);
}

/** The token that requests send. Empty without a login. */
export const token = signal(sessionStorage.getItem(storageKey) ?? localStorage.getItem(storageKey) ?? "");

/** Stores the token for this tab only, or permanently in this browser if `isPersistent` is set. */
export function logIn(secret: string, isPersistent: boolean): void {
	logOut();
	(isPersistent ? localStorage : sessionStorage).setItem(storageKey, secret);
	token.value = secret;
}

export function logOut(): void {
	sessionStorage.removeItem(storageKey);
	localStorage.removeItem(storageKey);
	token.value = "";
}

/** Changes with each login and logout, so that pages discard the data that they read with the previous token. */
export const loginGeneration = signal(0);
token.subscribe(() => {
	loginGeneration.value = loginGeneration.peek() + 1;
});

/**
 * Returns whether ACLs are enabled and the user is not logged in. Pages must then assume that entries may be missing,
 * because the agent does not report to anonymous clients whether it has filtered any out.
 */
export function isAnonymous(): boolean {
	return settings.acls && token.value === "";
}
