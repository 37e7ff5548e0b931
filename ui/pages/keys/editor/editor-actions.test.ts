import { afterAll, beforeEach, expect, test, vi } from "vitest";
import type { Revision } from "../../../api/keys.ts";
import type { Action } from "../../../components/action.tsx";
import { findProperty, stubAgent, stubBrowser, textOf } from "../../../testing/fake-browser.ts";

stubBrowser();
afterAll(() => vi.unstubAllGlobals());
const { DialogHost } = await import("../../../components/dialog.tsx");
const { Notices, notify } = await import("../../../components/notices.tsx");
const { linkToKey } = await import("../link.ts");
const { writeCount } = await import("../tree.tsx");
const actions = await import("./editor-actions.tsx");

beforeEach(() => notify(""));

const dialog = () => findProperty(DialogHost(), "action") as Action;
const notice = () => textOf(Notices());

const bytes = new TextEncoder().encode("old");
const current = { key: "a", bytes, flags: "0", index: 7, createdAt: 3, session: undefined };
const revision = (Index: number, Deleted = false) => ({ Key: "a", Index, Deleted, Flags: 0, Value: btoa("old") });
const noChanges = { Index: 0, New: [], Changed: [], Equal: [], Deleted: [] };

/** An agent that answers each write with `result`. Returns a function that lists the writes with their `cas`. */
function agentThatAnswers(result: boolean, history: readonly object[] = []): () => string[] {
	const requests = stubAgent(({ method, url }) => {
		if (method !== "GET") return result;
		return url.pathname.startsWith("/v1/kv-history/") ? history : [];
	});
	return () =>
		requests
			.filter(({ method }) => method !== "GET")
			.map(({ method, url }) => `${method} ${url.pathname} ${url.searchParams.get("cas")}`);
}

const restore = (over: typeof current | null) => async () =>
	actions.confirmRestore({ Key: "a", bytes, flags: "0" } as Revision, over, () => {});
const undo = () => actions.confirmUndo(current);

/** Lets the user choose this file, and returns the elements that the page clicks. */
function chooseFile(file?: Partial<File>) {
	const clicked: { download?: string }[] = [];
	const createElement = () => ({
		files: [file],
		onchange() {},
		click() {
			clicked.push(this as object);
			this.onchange();
		},
	});
	Object.assign(document, { createElement });
	return clicked;
}

const upload = (over: typeof current | null) => () => {
	chooseFile(new File(["new"], "value.txt"));
	return actions.promptForFile("a", over);
};

const writes: [string, () => Promise<void>, object[], string][] = [
	["restoring a value", restore(current), [], "PUT /v1/kv/a 7"],
	["restoring a deleted key", restore(null), [], "PUT /v1/kv/a 0"],
	["uploading a value", upload(current), [], "PUT /v1/kv/a 7"],
	["uploading a new key", upload(null), [], "PUT /v1/kv/a 0"],
];

test.each(writes)("%s writes only over the value that the user saw, and reports it", async (_, open, history, sent) => {
	const written = agentThatAnswers(true, history);
	await open();
	expect(written()).toEqual([]);

	await dialog().run("");
	expect(written()).toEqual([sent]);
	expect(notice()).not.toBe("");
});

test.each(writes)("%s fails, and reports no success, if the agent refuses the write", async (_, open, history) => {
	agentThatAnswers(false, history);
	await open();

	await expect(dialog().run("")).rejects.toThrow("someone else changed the key");
	expect(notice()).toBe("");
});

test("undo reverts the whole change that its preview has shown, and the page learns of that", async () => {
	const changes = { ...noChanges, Deleted: ["a"], Preview: { ID: "7-1" } };
	const requests = stubAgent(({ method }) => (method === "GET" ? [revision(3, true), revision(7)] : changes));
	const page = watchPage();
	await undo();
	await dialog().run("");

	expect(requests.slice(1).map(({ url }) => url.pathname + url.search)).toEqual([
		"/v1/disco/kv-undo?index=7&dry=",
		"/v1/disco/kv-undo?index=7&preview=7-1",
	]);
	expect([page.refreshes(), notice()]).toEqual([1, "1 key deleted."]);
});

test.each([[[]], [[revision(7)]]])("undo does not delete a key whose history was trimmed to %j", async (history) => {
	agentThatAnswers(true, history);
	await expect(undo()).rejects.toThrow("not stored");
});

test("a new folder does not replace an existing one", async () => {
	const written = agentThatAnswers(false);
	actions.promptForNewKey("app/");

	await expect(dialog().run("app/")).rejects.toThrow("Type a name");
	await expect(dialog().run("app/sub/")).rejects.toThrow("already exists");
	expect(written()).toEqual(["PUT /v1/kv/app/sub/ 0"]);
});

test.each([
	["this write", 8, "old", true],
	["a write that changed nothing", 7, "old", false],
	["someone else's later write", 9, "theirs", false],
])("the notice offers Undo only for its own write: %s", async (_, ModifyIndex, value, hasUndo) => {
	stubAgent(() => [{ Key: "a", Flags: 0, Value: btoa(value), ModifyIndex }]);
	await actions.reportWrite("Saved.", current);
	expect(notice()).toBe(hasUndo ? "Saved.Undo" : "Saved.");
});

test.each([
	[500, "No cluster leader"],
	[409, "The previous value is not stored, or the key has changed again."],
])("the notice says why it offers no Undo after status %i", async (status, reason) => {
	const stored = [{ Key: "a", Flags: 0, Value: btoa("old"), ModifyIndex: 8 }];
	stubAgent(({ method }) => (method === "GET" ? stored : new Response("No cluster leader", { status })));
	await actions.reportWrite("Saved.", current);
	expect(notice()).toBe(`Saved. Undo is not available: ${reason}`);
});

test.each([
	[[], false],
	[["b"], true],
])("a move whose preview overwrites %j may overwrite: %s", async (Changed, mayOverwrite) => {
	const requests = stubAgent(() => ({ ...noChanges, Changed }));
	const sent = (name: string) => requests.map(({ url }) => url.searchParams.has(name));
	actions.promptForCopy("a", true);

	await expect(dialog().run("a")).rejects.toThrow("another name");
	await dialog().run("b");
	await dialog().run("");
	expect([sent("dry"), sent("overwrite")]).toEqual([
		[true, false],
		[true, mayOverwrite],
	]);
});

test.each([
	[100, undefined, false],
	[101, "app/", false],
	[4_097, "app/", true],
])("deleting %i keys asks to type %s, and warns that it is final: %s", async (count, typed, isFinal) => {
	const Deleted = Array.from({ length: count }, (_, at) => `app/${at}`);
	const Preview = { ID: "8-1", Locked: [], ...(isFinal && { UndoObstacle: "size" }) };
	const requests = stubAgent(() => ({ ...noChanges, Index: 9, Deleted, Preview }));
	const dryRuns = () => requests.map(({ url }) => url.searchParams.has("dry"));

	await actions.confirmDelete(["app/"]);
	expect([dryRuns(), dialog().typed]).toEqual([[true], typed]);
	expect(textOf(dialog().effect).includes("cannot be undone")).toBe(isFinal);

	await dialog().run("");
	expect(dryRuns()).toEqual([true, false]);
	expect(requests[1]?.url.searchParams.get("preview")).toBe(Preview.ID);
	expect(notice().endsWith("Undo")).toBe(!isFinal);
});

test.each([
	["a value", 16, () => actions.promptForFile("a", null), "larger than 16 MiB"],
	["an import", 4, () => actions.promptForImport(""), "disco kv import @big.json"],
])("the file for %s may have %d MiB, and no more", async (_, mebibytes, prompt, message) => {
	const file = { name: "big.json", text: async () => "[]", arrayBuffer: async () => new ArrayBuffer(0) };
	chooseFile({ ...file, size: mebibytes * 1024 ** 2 });
	await prompt();
	expect(dialog().title).toContain("big.json");

	chooseFile({ ...file, size: mebibytes * 1024 ** 2 + 1 });
	await expect(prompt()).rejects.toThrow(message);
});

test.each([
	[["app/a", "app/b"], ""],
	[["app/a", "b/app/"], "app/"],
])("an import of %j into app/ suggests the prefix %j", async (keys, initial) => {
	chooseFile(new File([JSON.stringify(keys.map((key) => ({ key })))], "keys.json"));
	await actions.promptForImport("app/");
	expect(dialog().field).toMatchObject({ initial });
});

test.each([
	[413, "disco kv import -prefix app/ @keys.json"],
	[500, /^(?!.*disco kv import).*refused/],
])("an import that gets the status %d reports no success", async (status, message) => {
	stubAgent(() => new Response("refused", { status }));
	chooseFile(new File(["[]"], "keys.json"));
	await actions.promptForImport("");

	await expect(dialog().run("app")).rejects.toThrow(message);
	expect(notice()).toBe("");
});

test.each([
	["app/a", "b", "b"],
	["app/a", "b/", "b/a"],
	["app/", "b", "b/"],
	["app/", "b/", "b/"],
])("a copy of %s to %j gets the name %s, and keeps the original", async (from, typed, to) => {
	const requests = stubAgent(() => noChanges);
	actions.promptForCopy(from, false);
	await expect(dialog().run("")).rejects.toThrow("another name");

	await dialog().run(typed);
	expect([dialog().title, requests[0]?.url.searchParams.has("move")]).toEqual([`Copy ${from} to ${to}`, false]);
});

test("looking for Undo after a write does not undo it", async () => {
	const requests = stubAgent(() => [{ Key: "a", Flags: 0, Value: btoa("old"), ModifyIndex: 8 }]);
	await actions.reportWrite("Saved.", current);
	expect(requests.filter(({ method }) => method !== "GET").map(({ url }) => url.searchParams.has("dry"))).toEqual([
		true,
	]);
});

test.each([
	[["app/db/"], false, "app-db.json"],
	[["app/a", "app/b"], true, "app.json"],
	[["a", "b"], false, "keys.json"],
])("a download of %j says whether keys were hidden: %s", async (names, isHidden, download) => {
	stubAgent(() => Response.json([], { headers: { "X-Consul-Results-Filtered-By-ACLs": String(isHidden) } }));
	const clicked = chooseFile();
	await actions.downloadKeys(names);
	expect([clicked, notice().includes("incomplete")]).toMatchObject([[{ download }], isHidden]);
});

/** Records the pages that an action opens, and how often it has the tree read again. */
function watchPage() {
	const opened: string[] = [];
	const pushState = (_state: null, _title: string, url: string) => {
		opened.push(url);
		location.href = url;
	};
	Object.assign(history, { pushState });
	const countBefore = writeCount.value;
	return { opened, refreshes: () => writeCount.value - countBefore };
}

async function clickUndo(): Promise<void> {
	(findProperty(Notices(), "onClick") as () => void)();
	await expect.poll(notice, { interval: 1 }).toBe("Undone.");
}

test.each([
	["app/a", [], 0],
	["app/sub/", ["PUT /v1/kv/app/sub/ 0"], 1],
])("the new name %s is opened, and only a folder is written immediately", async (name, sent, refreshes) => {
	const [written, page] = [agentThatAnswers(true), watchPage()];
	actions.promptForNewKey("app/");
	expect(dialog().field).toMatchObject({ initial: "app/" });
	await expect(dialog().run("")).rejects.toThrow("Type a name after app/.");

	await dialog().run(name);
	expect([written(), page.opened, page.refreshes()]).toEqual([sent, [linkToKey(name)], refreshes]);
});

test("Undo reverts the write that the notice reports", async () => {
	const requests = stubAgent(() => [{ Key: "a", Flags: 0, Value: btoa("old"), ModifyIndex: 8 }]);
	const page = watchPage();
	await actions.reportWrite("Saved.", current);
	await clickUndo();
	expect([
		requests.at(-1)?.url.searchParams.get("index"),
		requests.at(-1)?.url.searchParams.has("dry"),
		page.refreshes(),
	]).toEqual(["8", false, 2]);
});

test.each([
	[true, ["b", "a"]],
	[false, ["b"]],
])("undoing a move goes back only if the user is still at the new name: %s", async (isStillThere, names) => {
	stubAgent(() => ({ ...noChanges, Index: 9, New: ["b"] }));
	const page = watchPage();
	actions.promptForCopy("a", true);
	expect(dialog().field).toMatchObject({ initial: "a" });
	await dialog().run("b");
	await dialog().run("");

	if (!isStillThere) location.href = linkToKey("c");
	await clickUndo();
	expect(page.opened).toEqual(names.map(linkToKey));
});

test.each([
	["a", "To put the key in another folder, end the name with a slash. "],
	["a/", ""],
])("a copy of %s has the hint %j", (from, hint) => {
	actions.promptForCopy(from, false);
	expect(textOf(dialog().effect)).toBe(`${hint}You can review the changes before anything is written.`);
});

test.each([
	[["a"], "Delete a", { key: "a" }, /Used by $/],
	[["a/", "b"], "Delete 2 entries", { prefix: "a/" }, /Used by a\/Used by b$/],
])("deleting %j shows who uses each entry", async (names, title, first, headings) => {
	stubAgent(() => noChanges);
	await actions.confirmDelete(names);
	expect([dialog().title, findProperty(dialog().effect, "of")]).toEqual([title, first]);
	expect(textOf(dialog().effect)).toMatch(headings);
});

test.each([
	["restoring", restore],
	["uploading", upload],
])("%s shows the value that it replaces, and keeps a note", async (_, open) => {
	await open(current)();
	expect([findProperty(dialog().effect, "before"), dialog().field]).toEqual(["old", { label: "Note" }]);
});

test("an upload keeps the key's flags", async () => {
	const requests = stubAgent(() => true);
	await upload({ ...current, flags: "42" })();
	await dialog().run("");
	expect(requests[0]?.url.searchParams.get("flags")).toBe("42");
});

test("the page learns of a restored value", async () => {
	agentThatAnswers(true);
	const onRestored = vi.fn();
	actions.confirmRestore({ Key: "a", bytes, flags: "0" } as Revision, current, onRestored);
	await dialog().run("");
	expect(onRestored).toHaveBeenCalledOnce();
});

test("a value is downloaded under the last part of its name", async () => {
	const [clicked, created] = [chooseFile(), vi.spyOn(URL, "createObjectURL")];
	actions.downloadValue({ ...current, key: "app/a" });
	expect([clicked[0]?.download, (created.mock.lastCall?.[0] as Blob | undefined)?.size]).toEqual(["a", bytes.length]);
	created.mockRestore();
});

test("closing the file dialog without a file starts nothing", async () => {
	chooseFile();
	const ended = vi.fn();
	actions.promptForFile("a", null).then(ended, ended);
	await new Promise((resolve) => setTimeout(resolve));
	expect(ended).not.toHaveBeenCalled();
});
