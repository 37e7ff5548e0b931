import { type ReadonlySignal, type Signal, signal } from "@preact/signals";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { place } from "../router.ts";
import { settings } from "../settings.ts";
import { request } from "./request.ts";
import { session, token } from "./token.ts";

/** A permission, such as `{ Resource: "key", Access: "write", Segment: "app/web.json" }`. */
export interface Right {
	readonly Resource: string;
	readonly Access: "read" | "write" | "list";
	/** The name of the object; omitted for resources without names, such as `operator`. */
	readonly Segment?: string;
}

/** Maximum number of cached results. */
const answersMax = 10_000;
/** The maximum number of permissions that the server checks in one request. */
const questionsMax = 64;

const noWrites = signal(settings.readOnly);
const allowed = signal(undefined);
const responses = new BoundedMap<string, Signal<string | undefined>>({ entriesMax: answersMax });
let waiting: Right[] = [];

session.subscribe(() => responses.clear());

/**
 * Returns the reason why the user may not do something, or undefined if they may. Pass the value to `Button` as
 * `refusal`. The action counts as allowed until the server responds; the server enforces the permission in any case.
 */
export function refusalOf(right: Right): ReadonlySignal<string | undefined> {
	if (settings.readOnly !== "" && right.Access === "write") return noWrites;
	if (!settings.acls) return allowed;

	const key = keyOf(right, place.peek().datacenter);
	const cached = responses.get(key);
	if (cached !== undefined) return cached;

	const refusal = signal<string | undefined>(undefined);
	responses.set(key, refusal);
	if (waiting.length === 0) queueMicrotask(() => void askAll());
	waiting.push(right);
	return refusal;
}

/**
 * Includes the datacenter, because each one may decide differently. The server omits an empty name from its response.
 */
function keyOf({ Resource: resource, Access: access, Segment: name = "" }: Right, datacenter: string): string {
	return `${datacenter}:${resource}:${access}:${name}`;
}

async function askAll(): Promise<void> {
	const all = waiting;
	waiting = [];
	for (let start = 0; start < all.length; start += questionsMax) await askSome(all.slice(start, start + questionsMax));
}

async function askSome(permissions: readonly Right[]): Promise<void> {
	const { datacenter } = place.peek();
	try {
		const options = { method: "POST", body: JSON.stringify(permissions) };
		const response = await request("v1/internal/acl/authorize", AbortSignal.timeout(10_000), {}, options);
		const decisions = (await response.json()) as readonly (Right & { readonly Allow: boolean })[];

		for (const { Allow: isAllowed, ...right } of decisions) {
			const refusal = responses.get(keyOf(right, datacenter));
			if (refusal !== undefined && !isAllowed) refusal.value = missing(right);
		}
	} catch {
		// The page stays usable, because the server checks each action anyway. Drop the entries so that they are checked
		// again.
		for (const right of permissions) responses.delete(keyOf(right, datacenter));
	}
}

function missing({ Resource: resource, Access: access, Segment: name = "" }: Right): string {
	const required = `${resource}:${access}${name === "" ? "" : ` for "${name}"`}`;
	return token.peek() === "" ? `Log in with a token that has ${required}.` : `This token needs ${required}.`;
}
