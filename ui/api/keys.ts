import type { KvChanges, KvCheck, KvPage, KvPair, KvRevision } from "../../protocol/api/index.ts";
import { isFolder, isUnsafeInPath } from "./key-names.ts";
import type { Page } from "./live.ts";
import {
	fetchJson,
	isPartial,
	isUnanswered,
	type JsonResponse,
	request,
	requestWrite,
	StatusError,
	sendWrite,
} from "./request.ts";

/** A key with its value. */
export interface KeyValue {
	readonly key: string;
	readonly bytes: Uint8Array<ArrayBuffer>;
	/**
	 * The flags in decimal. They are a string because they can be up to 2^64-1, which a JavaScript number cannot hold.
	 */
	readonly flags: string;
	/** The index at which the key was last modified. */
	readonly index: number;
	/** The index at which the key was created. */
	readonly createdAt: number;
	readonly session: string | undefined;
	readonly isSecret?: true;
}

/**
 * A value to write with check-and-set. `index` is the modify index of the value to replace, or 0 if the key must not
 * exist yet. `isSecret` sets or removes the mark of a secret; without it, the mark stays as it is.
 */
export type NewValue = Pick<KeyValue, "key" | "bytes" | "flags" | "index"> & { readonly isSecret?: boolean };

/** A previous or current state of a key. A secret has no bytes here. */
export interface Revision extends Omit<KvRevision, "Flags" | "Value"> {
	readonly flags: string;
	readonly bytes: Uint8Array<ArrayBuffer>;
}

type QueryParameters = Readonly<Record<string, string | number | boolean | undefined>>;

/** Maximum number of names in one response. */
const pageLength = 1_000;
const exportTimeoutMs = 60_000;
const readBackTimeoutMs = 10_000;

/**
 * Returns the URL of a key under an endpoint. Browsers and proxies rewrite `a//b` and `..` in a path, so such keys go
 * in a query parameter.
 */
function keyPath(endpoint: string, key: string, parameters: QueryParameters = {}): string {
	if (isUnsafeInPath(key)) return withQuery(`v1/${endpoint}/`, { key, ...parameters });
	return withQuery(`v1/${endpoint}/${key.split("/").map(encodeURIComponent).join("/")}`, parameters);
}

/**
 * Appends query parameters to a path. `true` becomes a parameter without a value; `false` and undefined are omitted.
 */
function withQuery(path: string, parameters: QueryParameters): string {
	const query = new URLSearchParams();
	for (const [name, value] of Object.entries(parameters))
		if (value !== undefined && value !== false) query.set(name, value === true ? "" : String(value));
	return query.size === 0 ? path : `${path}?${query}`;
}

/** Reads one page of a folder, starting after the name `after`. */
export async function readFolder(folder: string, after: string, signal: AbortSignal): Promise<Page<KvPage>> {
	const path = keyPath("disco/keys", folder, { limit: pageLength, after: after || undefined });
	const { index, ...response } = await fetchJson<KvPage>(path, signal);
	return { ...response, watched: { path, index } };
}

/** Reads the index of the last change to any key. */
export async function readKeysIndex(signal: AbortSignal): Promise<JsonResponse<number>> {
	const response = await fetchJson(keyPath("disco/keys", "", { limit: 1 }), signal);
	return { ...response, value: response.index };
}

/** Finds keys below a folder whose names contain all the words. With `isInValues`, values are searched too. */
export async function searchKeys(
	folder: string,
	words: string,
	options: { readonly isInValues: boolean; readonly after: string | null; readonly limit: number },
	signal: AbortSignal,
): Promise<KvPage> {
	const { isInValues: values, after, limit } = options;
	const path = keyPath("disco/keys", folder, { search: words, values, after: after ?? undefined, limit });
	return (await fetchJson<KvPage>(path, signal)).value;
}

/** Reads a key. The value is null if it does not exist. */
export async function readKey(key: string, signal: AbortSignal): Promise<Page<KeyValue | null>> {
	const path = keyPath("kv", key);
	try {
		const response = await request(path, signal, { Accept: "application/json" });
		const [pair] = parseWithFlags(await response.text()) as readonly KvPair[];
		const index = Number(response.headers.get("X-Consul-Index") ?? 0);
		return { value: pair === undefined ? null : toKeyValue(pair), watched: { path, index }, isPartial: false };
	} catch (error) {
		if (!(error instanceof StatusError) || error.status !== 404) throw error;
		return { value: null, watched: { path, index: error.index }, isPartial: false };
	}
}

function toKeyValue({ Value: value, Flags: flags, ...pair }: KvPair): KeyValue {
	const { Key: key, ModifyIndex: index, CreateIndex: createdAt, Session: session } = pair;
	return {
		key,
		bytes: decodeBase64(value),
		flags: String(flags),
		index,
		createdAt,
		session,
		...(pair.Secret && { isSecret: true }),
	};
}

/** Reads the previous values of a key, newest first. */
export async function readHistory(key: string, signal: AbortSignal): Promise<readonly Revision[]> {
	const response = await request(keyPath("kv-history", key), signal, { Accept: "application/json" });
	const revisions = parseWithFlags(await response.text()) as readonly KvRevision[];
	return revisions
		.map(({ Flags: flags, Value: value, ...rest }) => ({ ...rest, flags: String(flags), bytes: decodeBase64(value) }))
		.toReversed();
}

/**
 * Parses JSON, but turns `Flags` into a string so that large values are not rounded. The pattern cannot match inside a
 * string value, because quotes are escaped there.
 */
export function parseWithFlags(json: string): unknown {
	return JSON.parse(json.replaceAll(/"Flags":\s*(\d+)/g, '"Flags":"$1"'));
}

export function decodeBase64(base64: string | null): Uint8Array<ArrayBuffer> {
	return Uint8Array.from(atob(base64 ?? ""), (character) => character.charCodeAt(0));
}

/** Writes a key. Returns false if it was modified after `index`. */
export async function writeKey({ key, bytes, flags, index, isSecret }: NewValue, note: string): Promise<boolean> {
	const endpoint = isSecret === undefined ? "kv" : "disco/kv-secret";
	const path = keyPath(endpoint, key, { cas: index, flags, plain: isSecret === false, ...auditParameters(note) });
	return (await sendWrite("PUT", path, bytes)).trim() === "true";
}

/** Has the server restore a revision, as a secret needs. Fails if the key was modified after `index`. */
export function rollBackKey({ Key: key, Index: target }: Revision, index: number, note: string): Promise<BulkResult> {
	return sendBulkChange(keyPath("disco/kv-rollback", key, { index: target, cas: index, ...auditParameters(note) }));
}

/**
 * Writes a key, and judges a failure by what the key holds afterwards, because this or an earlier attempt may have
 * succeeded although its response was lost. Returns false if the key was modified after `index` and holds
 * something else.
 */
export async function saveKey(value: NewValue, note: string): Promise<boolean> {
	const holdsValue = async () => {
		const { value: stored } = await readKey(value.key, AbortSignal.timeout(readBackTimeoutMs));
		const hasMark = value.isSecret === undefined || value.isSecret === (stored?.isSecret === true);
		return stored !== null && hasMark && stored.flags === value.flags && sameBytes(stored.bytes, value.bytes);
	};

	try {
		if (await writeKey(value, note)) return true;
	} catch (error) {
		// A leader that loses its leadership during a write does not know the outcome either.
		const isInDoubt = isUnanswered(error) || (error instanceof StatusError && error.status >= 500);
		if (isInDoubt && (await holdsValue().catch(() => false))) return true;
		throw error;
	}
	return holdsValue();
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
	return a.length === b.length && a.every((byte, at) => byte === b[at]);
}

/**
 * The `localStorage` key for the author name that the user entered. The agent records that name with each change,
 * marked as unverified. If ACLs are enabled, the agent ignores it.
 */
const authorStorageKey = "disco-author";

export function getAuthor(): string {
	return localStorage.getItem(authorStorageKey) ?? "";
}

export function setAuthor(name: string): void {
	localStorage.setItem(authorStorageKey, name.trim());
}

/** Returns the query parameters that the agent records in the history of a change. */
function auditParameters(note: string): QueryParameters {
	return { note: note || undefined, author: getAuthor() || undefined };
}

/** Options for an atomic change to many keys. With `dry`, the response only reports what would change. */
export interface BulkOptions {
	readonly dry?: boolean;
	readonly overwrite?: boolean;
	/** The ID of a dry run's preview. The change fails with status 412 if its keys have changed since. */
	readonly preview?: string | undefined;
}

export interface BulkResult extends KvChanges {
	/** Whether the change leaves out keys that the token may not read. */
	readonly isPartial: boolean;
}

/** Copies or moves a key, or a folder if `from` ends with a slash. */
export function copyKeys(
	from: string,
	to: string,
	options: BulkOptions & { readonly move: boolean },
): Promise<BulkResult> {
	return sendBulkChange(keyPath("disco/kv-copy", from, { to, ...options, ...auditParameters("") }));
}

export function importKeys(folder: string, exported: string, options: BulkOptions): Promise<BulkResult> {
	return sendBulkChange(keyPath("disco/kv-import", folder, { ...options, ...auditParameters("") }), exported);
}

/** Deletes keys. A name that ends with a slash includes everything below it. */
export function deleteKeys(names: readonly string[], { dry, preview }: BulkOptions): Promise<BulkResult> {
	const path = withQuery("v1/disco/kv-delete", { dry, preview, ...auditParameters("") });
	return sendBulkChange(path, JSON.stringify(names));
}

/** Reverts everything that was written at an index. Fails if one of the keys has changed since. */
export function undoChange(index: number, { dry, preview }: BulkOptions = {}): Promise<BulkResult> {
	return sendBulkChange(withQuery("v1/disco/kv-undo", { index, dry, preview, ...auditParameters("") }));
}

async function sendBulkChange(path: string, body?: string): Promise<BulkResult> {
	const response = await requestWrite("PUT", path, body);
	return { ...((await response.json()) as KvChanges), isPartial: isPartial(response) };
}

/** Returns the syntax errors of a text. */
export async function checkSyntax(text: string, language: string): Promise<KvCheck["Errors"]> {
	return (JSON.parse(await sendWrite("PUT", `v1/disco/kv-check?as=${language}`, text)) as KvCheck).Errors;
}

/**
 * Reads keys, and folders with everything below them, in the format that `disco kv import` and `importKeys` accept.
 * `isComplete` is false if the token may not read some of them. Secrets are left out, and counted.
 */
export async function exportKeys(
	names: readonly string[],
): Promise<{ readonly text: string; readonly isComplete: boolean; readonly secretCount: number }> {
	const entries: string[] = [];
	let isComplete = true;
	let secretCount = 0;

	for (const name of names) {
		const path = keyPath("kv", name, { recurse: isFolder(name), mask: true });
		const response = await request(path, AbortSignal.timeout(exportTimeoutMs), {});
		isComplete &&= !isPartial(response);
		const pairs = parseWithFlags(await response.text()) as readonly KvPair[];
		secretCount += pairs.filter((pair) => pair.Secret).length;
		for (const { Key: key, Flags: flags, Value: value } of pairs.filter((pair) => !pair.Secret)) {
			const text = `"key": ${JSON.stringify(key)},\n\t\t"flags": ${flags},\n\t\t"value": ${JSON.stringify(value ?? "")}`;
			entries.push(`\t{\n\t\t${text}\n\t}`);
		}
	}

	return { text: `[\n${entries.join(",\n")}\n]\n`, isComplete, secretCount };
}
