import { signal } from "@preact/signals";
import { settings } from "../settings.ts";

const name = "disco-token";

/** `disco ui` passes the token after the `#`, which browsers send to no server. Remove it, so that nobody copies it with the URL. */
const given = new URLSearchParams(location.hash.slice(1)).get("token") ?? "";
if (given !== "") {
	history.replaceState(null, "", location.href.replace(/#.*/, ""));
	sessionStorage.setItem(name, given);
}

/** The token that requests send. Empty without a login. */
export const token = signal(sessionStorage.getItem(name) ?? localStorage.getItem(name) ?? "");

/** Keeps the token for this tab, or with `forever` in this browser. */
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

/** A number that is different after each login and logout, so that pages forget what another token could read. */
export const session = signal(0);
token.subscribe(() => {
	session.value = session.peek() + 1;
});

/** Returns whether a login may show more. The agent does not tell requests without a token whether entries are missing. */
export function isAnonymous(): boolean {
	return settings.acls && token.value === "";
}
