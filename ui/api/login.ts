import { effect, signal } from "@preact/signals";
import type { AclToken } from "../../lib/api/index.ts";
import { request, StatusError } from "./request.ts";
import { logOut, token } from "./token.ts";

/** The name of the current token: its description, or the start of its ID. */
export const tokenName = signal("");

/**
 * The user's choice about the login page: `open` after asking to log in, and `skipped` after leaving the page without
 * logging in. If it is undefined, the UI decides whether to show the page.
 */
export const loginChoice = signal<"open" | "skipped" | undefined>(undefined);

export function openLogin(): void {
	loginChoice.value = "open";
}

/** Returns the token for a secret. Throws if no such token exists. */
export async function readToken(secret: string): Promise<AclToken> {
	const response = await request("v1/acl/token/self", AbortSignal.timeout(10_000), { "X-Consul-Token": secret });
	return (await response.json()) as AclToken;
}

/** Keeps `tokenName` current. If the token was deleted or has expired, logs out and calls `onExpired`. */
export function followLogin(onExpired: () => void): void {
	effect(() => {
		const secret = token.value;
		tokenName.value = "";
		if (secret !== "") void loadTokenName(secret, onExpired);
	});
}

async function loadTokenName(secret: string, onExpired: () => void): Promise<void> {
	try {
		const { Description: description, AccessorID: id } = await readToken(secret);
		if (token.peek() === secret) tokenName.value = description || `Token ${id.slice(0, 8)}`;
	} catch (error) {
		// Only a 403 means that the token is invalid. Keep the token after other errors, or if it has been replaced since.
		if (!(error instanceof StatusError) || error.status !== 403 || token.peek() !== secret) return;
		logOut();
		onExpired();
	}
}
