import { signal } from "@preact/signals";
import type { AclToken } from "../../protocol/api/index.ts";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";
import { isVisible } from "./live.ts";
import { isDenial, isUnknownToken, request, unknownTokenCount } from "./request.ts";
import { discardLoadedData, dropRejectedToken, isSendable, token, wasTokenRejected } from "./token.ts";

const checkMs = 3_000;
/** The interval in a hidden tab, and after the agent has refused the check. */
const slowCheckMs = 60_000;

/** The name of the current token: its description, or the start of its ID. */
export const tokenName = signal("");
/** The accessor ID of the current token. */
export const tokenId = signal("");

/**
 * The user's choice about the login page: `open` after asking to log in, and `skipped` after leaving the page without
 * logging in. If it is undefined, the UI decides whether to show the page.
 */
export const loginChoice = signal<"open" | "skipped" | undefined>(wasTokenRejected ? "open" : undefined);

export function openLogin(): void {
	loginChoice.value = "open";
}

/** Returns the token for a secret. Throws if no such token exists. */
export async function readToken(secret: string): Promise<AclToken> {
	if (!isSendable(secret))
		throw new Error("This text has a character that no token has, such as a curly quote. Paste only the token.");

	const response = await request("v1/acl/token/self", AbortSignal.timeout(10_000), { "X-Consul-Token": secret });
	return (await response.json()) as AclToken;
}

/**
 * Checks the token regularly, and when the agent reports it as unknown. If it was deleted or has expired, the login
 * ends. If its permissions have changed, the pages read their data again. Also keeps `tokenName` current.
 */
export function followLogin(): void {
	let known: { readonly secret: string; readonly grants: string | null } | undefined;
	let timer: ReturnType<typeof setTimeout> | undefined;
	let isChecking = false;

	async function check(): Promise<void> {
		const secret = token.peek();
		if (isChecking || (secret === "" && !settings.acls)) return;

		isChecking = true;
		clearTimeout(timer);
		let pauseMs = isVisible.peek() ? checkMs : slowCheckMs;
		try {
			const response = await requestOwnToken();
			const { Description: description, AccessorID: id } = (await response.json()) as AclToken;
			const grants = response.headers.get("X-Disco-Grants");
			if (known?.secret === secret && known.grants !== grants) discardLoadedData();
			known = { secret, grants };
			if (secret !== "") {
				tokenName.value = description || `Token ${id.slice(0, 8)}`;
				tokenId.value = id;
			}
		} catch (error) {
			// Any other error leaves the login as it is. The page reports an agent that cannot be reached.
			if (secret !== "" && isUnknownToken(error)) dropRejectedToken();
			if (isDenial(error) || !settings.acls) pauseMs = slowCheckMs;
		}

		isChecking = false;
		timer = setTimeout(() => void check(), token.peek() === secret ? pauseMs : 0);
	}

	for (const trigger of [token, isVisible, unknownTokenCount]) trigger.subscribe(() => void check());
}

/** Reads the current token. A local token exists in one datacenter only, so this also tries the one on the page. */
async function requestOwnToken(): Promise<Response> {
	const requestIn = (datacenter: string) =>
		request("v1/acl/token/self?grants", AbortSignal.timeout(10_000), {}, { datacenter });

	try {
		return await requestIn(settings.datacenter);
	} catch (error) {
		const { datacenter } = currentPage.peek();
		if (datacenter === settings.datacenter || !isUnknownToken(error)) throw error;
		return requestIn(datacenter);
	}
}
