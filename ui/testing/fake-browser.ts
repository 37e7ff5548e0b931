import { vi } from "vitest";

/** The part of `Storage` that the UI uses. */
function createStorage(): Pick<Storage, "getItem" | "setItem" | "removeItem" | "clear"> {
	const items = new Map<string, string>();
	return {
		getItem: (key) => items.get(key) ?? null,
		setItem: (key, value) => void items.set(key, value),
		removeItem: (key) => void items.delete(key),
		clear: () => items.clear(),
	};
}

/**
 * Defines the globals that the UI's modules read while they load, so import those afterwards. Call
 * `vi.unstubAllGlobals` at the end, because test files share their process.
 */
export function stubBrowser(): void {
	const settings = { contentPath: "/ui/", datacenter: "dc1", acls: true, readOnly: "", dashboards: {} };
	const element = { content: JSON.stringify(settings), setAttribute() {} };
	vi.stubGlobal("document", { baseURI: "http://agent.test/", querySelector: () => element, addEventListener() {} });
	vi.stubGlobal("location", Object.assign(new URL("http://agent.test/ui/dc1/kv"), { reload: vi.fn() }));
	vi.stubGlobal("history", { pushState() {}, replaceState() {} });
	vi.stubGlobal("sessionStorage", createStorage());
	vi.stubGlobal("localStorage", createStorage());
	for (const name of ["scrollTo", "addEventListener", "fetch"]) vi.stubGlobal(name, vi.fn());
}

export interface SentRequest {
	readonly method: string;
	readonly url: URL;
	readonly init: RequestInit;
}

/**
 * Replaces `fetch`, and returns the list in which it records the requests. Other results than a `Response` become JSON.
 */
export function stubAgent(respond: (request: SentRequest) => unknown): SentRequest[] {
	const requests: SentRequest[] = [];
	vi.stubGlobal("fetch", async (url: URL, init: RequestInit) => {
		const request = { method: init.method ?? "GET", url, init };
		requests.push(request);
		const result = respond(request);
		return result instanceof Response ? result : Response.json(result);
	});
	return requests;
}

/** Returns the first property with this name in a tree of elements, without rendering its components. */
export function findProperty(tree: unknown, name: string): unknown {
	if (Array.isArray(tree)) return tree.map((each) => findProperty(each, name)).find((found) => found !== undefined);
	const props = (tree as { props?: Record<string, unknown> } | null | undefined)?.props;
	return props && (props[name] ?? findProperty(props["children"], name));
}

/** Returns the text in a tree of elements, without rendering its components. */
export function textOf(tree: unknown): string {
	if (Array.isArray(tree)) return tree.map(textOf).join("");
	if (typeof tree === "string" || typeof tree === "number") return String(tree);
	const props = (tree as { props?: Record<string, unknown> } | null | undefined)?.props;
	return props ? textOf(props["children"]) : "";
}
