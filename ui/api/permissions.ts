import { type ReadonlySignal, type Signal, signal } from "@preact/signals";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";
import { explainAccess } from "./access.ts";
import { isFolder } from "./key-names.ts";
import { request } from "./request.ts";
import { loginGeneration, token } from "./token.ts";

/** A permission, such as `{ Resource: "key", Access: "write", Segment: "app/web.json" }`. */
export interface Permission {
	readonly Resource: string;
	readonly Access: "read" | "write" | "list" | "write-prefix";
	/** The name of the object; omitted for resources without names, such as `operator`. */
	readonly Segment?: string;
}

/** Maximum number of cached results. */
const cacheSizeMax = 10_000;
/** The maximum number of permissions that the server checks in one request. */
const batchSizeMax = 64;

const readOnlyDenial = signal(settings.readOnly);
const noDenial = signal(undefined);
/** Caches the result of each permission check: the reason for the denial, or undefined. */
const denials = new BoundedMap<string, Signal<string | undefined>>({ entriesMax: cacheSizeMax });
/** The permissions that still have to be checked. Those requested during one render are sent to the agent together. */
let pending: Permission[] = [];

loginGeneration.subscribe(() => denials.clear());

/**
 * Returns a signal with the reason why the user may not do something, or with undefined if they may. Pass its value to
 * `Button` as `denial`. The action counts as allowed until the agent responds, which is safe because the agent enforces
 * the permission anyway.
 */
export function denialFor(permission: Permission): ReadonlySignal<string | undefined> {
	if (settings.readOnly !== "" && permission.Access === "write") return readOnlyDenial;
	if (!settings.acls) return noDenial;

	const key = cacheKey(permission, currentPage.peek().datacenter);
	const cached = denials.get(key);
	if (cached !== undefined) return cached;

	const denial = signal<string | undefined>(undefined);
	denials.set(key, denial);
	if (pending.length === 0) queueMicrotask(() => void checkPending());
	pending.push(permission);
	return denial;
}

/**
 * Returns why the user may not delete a key, or a folder with all that is below it. An agent can check the latter only
 * for its own datacenter.
 */
export function denialOfDeletion(name: string): string | undefined {
	const denial = denialFor({ Resource: "key", Access: "write", Segment: name }).value;
	if (!isFolder(name) || currentPage.peek().datacenter !== settings.datacenter) return denial;
	return denial ?? denialFor({ Resource: "key", Access: "write-prefix", Segment: name }).value;
}

/**
 * The denial for a button whose action asks for a name first. The token's permission depends on that name, so only a
 * read-only UI disables such a button.
 */
export const denialBeforeName = settings.readOnly || undefined;

/**
 * Returns the cache key for a permission. The key includes the datacenter, because a token's permissions can differ
 * between datacenters.
 */
function cacheKey({ Resource: resource, Access: access, Segment: name = "" }: Permission, datacenter: string): string {
	return `${datacenter}:${resource}:${access}:${name}`;
}

async function checkPending(): Promise<void> {
	const groups = Map.groupBy(pending, ({ Access }) => (Access === "write-prefix" ? checkFolders : checkNames));
	pending = [];
	for (const [check, all] of groups) {
		for (let start = 0; start < all.length; start += batchSizeMax)
			await checkBatch(all.slice(start, start + batchSizeMax), check);
	}
}

/** Returns the reason for each permission that is denied, and undefined for the others. */
async function checkNames(permissions: readonly Permission[]): Promise<readonly (string | undefined)[]> {
	const options = { method: "POST", body: JSON.stringify(permissions) };
	const response = await request("v1/internal/acl/authorize", AbortSignal.timeout(10_000), {}, options);
	const decisions = (await response.json()) as readonly (Permission & { readonly Allow: boolean })[];
	return decisions.map((each) => (each.Allow ? undefined : describeMissing(each)));
}

/** Works like `checkNames` for the deletion of folders, and names the rule that forbids it. */
async function checkFolders(permissions: readonly Permission[]): Promise<readonly (string | undefined)[]> {
	const { Needs } = await explainAccess({
		Permissions: permissions.map(({ Segment = "" }) => ({ Permission: "key:write-prefix", Name: Segment })),
	});
	return Needs.map(({ Allowed, Name, Rule }) =>
		Allowed ? undefined : `This token may not delete all of ${Name}, because of ${Rule?.Text ?? "the default policy"}.`,
	);
}

async function checkBatch(permissions: readonly Permission[], check: typeof checkNames): Promise<void> {
	const { datacenter } = currentPage.peek();
	try {
		const reasons = await check(permissions);
		for (const [at, permission] of permissions.entries()) {
			const denial = denials.get(cacheKey(permission, datacenter));
			if (denial !== undefined) denial.value = reasons[at];
		}
	} catch {
		// Leave the actions enabled, because the agent checks each one anyway. Drop the cache entries, so that the
		// permissions are checked again on the next render.
		for (const permission of permissions) denials.delete(cacheKey(permission, datacenter));
	}
}

/** Says that the user lacks a permission. */
export function describeMissing({ Resource: resource, Access: access, Segment: name = "" }: Permission): string {
	const required = `${resource}:${access}${name === "" ? "" : ` for "${name}"`}`;
	return token.peek() === "" ? `Log in with a token that has ${required}.` : `This token needs ${required}.`;
}
