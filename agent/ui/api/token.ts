import { signal } from "@preact/signals";
import { settings } from "../settings.ts";

const name = "disco-token";

/**
 * `disco ui` passes the token in the URL fragment, which browsers never send. Remove it, so that it is not copied along
 * with the URL.
 */
const given = new URLSearchParams(location.hash.slice(1)).get("token") ?? "";
if (given !== "") {
	history.replaceState(null, "", location.href.replace(/#.*/, ""));
	sessionStorage.setItem(name, given);
}

/** The token that requests send. Empty without a login. */
export const token = signal(sessionStorage.getItem(name) ?? localStorage.getItem(name) ?? "");

/** Stores the token for this tab only, or permanently in this browser if `forever` is set. */
export function logIn(secret: string, forever: boolean): void {
	logOut();
	(forever ? localStorage : sessionStorage).setItem(name, secret);
	token.value = secret;
}

export function logOut(): void {
	sessionStorage.removeItem(name);
	localStorage.removeItem(name);
	token.value = "";
}

/** Changes with each login and logout, so that pages discard the data that they read with the previous token. */
export const session = signal(0);
token.subscribe(() => {
	session.value = session.peek() + 1;
});

/**
 * Returns whether logging in may reveal more. The agent does not tell anonymous clients whether entries were filtered
 * out.
 */
export function isAnonymous(): boolean {
	return settings.acls && token.value === "";
}
