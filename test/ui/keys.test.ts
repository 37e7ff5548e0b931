import type { Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import {
	expectAccessible,
	expectAccessibleIfLong,
	goWithKeys,
	inEachView,
	openBrowser,
	savePicture,
	type UiBrowser,
} from "./browser.ts";

const host = newHost();

/** The spaces, the line breaks and the missing final newline must be preserved. */
const original = '{\r\n  "port" :80,\r\n"host": "a",\r\n\t"workers":   4\r\n}';
const flags = 18446744073709551615n;

let agent: DevAgent;
let ui: UiBrowser;

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const dialog = (page: Page, name: string | RegExp) => page.getByRole("dialog", { name });
const editor = (page: Page) => page.getByRole("textbox", { name: /^Value of/ });
const textOf = async (key: string) => String((await agent.client.kv.raw(key)).value);
const index = async (key: string) => (await agent.client.kv.get(key)).value?.ModifyIndex ?? 0;

/** Replaces a word in the editor. */
async function replaceWord(page: Page, from: string, to: string): Promise<void> {
	await editor(page).getByText(from, { exact: true }).dblclick();
	await page.keyboard.type(to);
}

/** Ignores the errors that the browser reports for keys that do not exist. */
function ignoreMissing(): void {
	ui.problems.splice(0, Infinity, ...ui.problems.filter((each) => !each.includes("404")));
}

/** Submits the dialog with this title. */
async function submit(page: Page, title: string, verb: string): Promise<void> {
	await dialog(page, title).getByRole("button", { name: verb, exact: true }).click();
	await dialog(page, title).waitFor({ state: "detached" });
}

/** Lists the keys in a folder, including folder markers, with their values and flags. */
const listKeys = async (folder: string) =>
	(await agent.client.kv.list(folder)).value.map(({ Key: key, Value: value, Flags: itsFlags }) =>
		[key.slice(folder.length), value, itsFlags].join(" "),
	);

describe("keys in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host);
		await agent.client.kv.put("logo", new Uint8Array([0xff, 0xd8, 0x41]));
		// Use fetch, because the client would normalize the key to `odd/name`.
		await fetch(`http://${host}:8500/v1/kv/odd%2F%2Fname`, { method: "PUT", body: "an odd name" });
		await put("prod/", 300, (number) => (number === 0 ? "empty/" : `key-${number}`));
		for (let part = 0; part < 25; part++) await put(`many/${part}/`, 4_000, (number) => `setting-${number}`);
		await agent.client.kv.put("many/7/old-SMTP-host", "mail.example");
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		await agent?.stop();
	});
	beforeEach(async () => {
		await agent.client.kv.put("app/web.json", original, { flags });
		await agent.client.kv.delete("app/new.yaml");
		await agent.client.kv.delete("test/", { recurse: true });
		await agent.client.kv.put("test/key-1", "other");
		await agent.client.kv.put("test/key-2", "other");
	});

	inEachView(
		"sets a port while somebody else changes the workers, and takes it back",
		() => ui,
		"dc1/kv/app/web.json/edit",
		async (page, { name: view }) => {
			const note = `another port in ${view}`;
			await button(page, "Edit").click();
			await replaceWord(page, "80", "8080");

			const theirs = original.replace("4", "8");
			await agent.client.kv.put("app/web.json", theirs, { flags });
			await button(page, "Merge both").click();
			await button(page, "Save…").click();

			const review = dialog(page, "Save app/web.json");
			await review.getByRole("figure", { name: "Changed lines" }).getByText('+ "port" :8080,').waitFor();
			await review.getByLabel("Note").fill(note);
			await submit(page, "Save app/web.json", "Save");
			expect(await textOf("app/web.json")).toBe(theirs.replace("80", "8080"));

			const written = await index("app/web.json");
			await button(page, "Undo").click();
			await page.getByText("Undone.").waitFor();
			expect(await textOf("app/web.json")).toBe(theirs);
			expect(await index("app/web.json")).toBeGreaterThan(written);
			expect((await agent.client.kv.get("app/web.json")).value?.Flags).toBe(flags);

			await page.getByRole("listitem").filter({ hasText: note }).getByRole("button").click();
			await page.getByRole("heading", { name: /^Change at/ }).waitFor();
		},
	);

	inEachView(
		"names the mistake in a new YAML file before it is saved",
		() => ui,
		"dc1/kv/app/create",
		async (page) => {
			await dialog(page, "New key").getByLabel("Name").fill("app/new.yaml");
			await submit(page, "New key", "Continue");
			await button(page, "Create").click();
			await editor(page).waitFor();
			await page.keyboard.type("port: 80\nhosts: [a, b");
			await page.keyboard.press("Control+s");
			await dialog(page, "Save app/new.yaml")
				.getByText(/^Line [23], column \d+: /)
				.waitFor();

			expect((await agent.client.kv.get("app/new.yaml")).value).toBeUndefined();
			await expectAccessibleIfLong(page);
			await savePicture(page, "mistake in a dialog");
			await submit(page, "Save app/new.yaml", "Save anyway");
			await page.getByText("app/new.yaml was saved.").waitFor();
			expect(await textOf("app/new.yaml")).toBe("port: 80\nhosts: [a, b");

			ignoreMissing();
		},
	);

	inEachView(
		"copies a folder with all its keys at once",
		() => ui,
		"dc1/kv/prod/",
		async (page) => {
			await button(page, "More").click();
			await button(page, "Copy to…").click();
			await dialog(page, "Copy prod/").getByLabel("New name").fill("test/");
			await dialog(page, "Copy prod/").getByRole("button", { name: "Continue" }).click();
			await page.getByText("Creates 298 keys").waitFor();
			await page.getByText("Overwrites 2 keys").waitFor();
			await submit(page, "Copy prod/ to test/", "Copy");
			await page.getByRole("heading", { name: "test/" }).waitFor();
			expect(await listKeys("test/")).toEqual(await listKeys("prod/"));
			const indexes = (await agent.client.kv.list("test/")).value.map(({ ModifyIndex: each }) => each);
			expect(new Set(indexes).size).toBe(1);
			await page.getByRole("row", { name: "Select test/empty/ empty/ 0 keys" }).waitFor();
		},
	);

	inEachView(
		"finds one of 100,000 keys",
		() => ui,
		"dc1/kv/",
		async (page) => {
			await page.getByRole("row", { name: /many/ }).getByText("100,001 keys").waitFor();
			await page.keyboard.press("/");
			await page.keyboard.type("smtp");
			await page.getByRole("link", { name: "many/7/old-SMTP-host" }).waitFor();
		},
	);

	inEachView(
		"says who reads a key before it is deleted",
		() => ui,
		"dc1/kv/app/web.json",
		async (page) => {
			const ended = new AbortController();
			const watched = `http://${host}:8500/v1/kv/app/web.json?wait=60s&index=${await index("app/web.json")}`;
			for (const id of ["haproxy", "nginx"]) {
				const headers = { "X-Disco-Client": `disco-template;${id};${id}-host` };
				fetch(watched, { headers, signal: ended.signal }).catch(() => {});
			}
			await button(page, "More").click();
			await button(page, "Delete…").click();
			const question = dialog(page, "Delete app/web.json");
			await question.getByText("disco-template on haproxy-host and nginx-host").waitFor();
			ended.abort();
		},
	);

	it("sets a port with the keyboard only", async () => {
		const page = await ui.open("");
		const press = async (...keys: readonly string[]) => {
			for (const key of keys) await page.keyboard.press(key);
		};

		await page.getByRole("link", { name: "Keys", exact: true }).waitFor();
		await goWithKeys(page, "k");
		await page.getByRole("row", { name: /app/ }).waitFor();
		await press("j", "Enter");
		await page.getByRole("heading", { name: "app/" }).waitFor();
		await page.getByRole("row", { name: /web.json/ }).waitFor();
		await press("j", "Enter");
		await button(page, "Edit").waitFor();
		await press("e");
		await editor(page).waitFor();
		await press("ArrowDown", "End", "ArrowLeft", "Backspace", "Backspace");
		await page.keyboard.type("8080");
		await press("Control+s");
		await dialog(page, "Save app/web.json").getByLabel("Note").focus();
		await press("Enter");
		await page.getByText("app/web.json was saved.").waitFor();

		expect(await textOf("app/web.json")).toBe(original.replace("80", "8080"));
		await ui.leave();
	});

	it("exports, deletes and imports the selected keys, and undoes it", async () => {
		const page = await ui.open("dc1/kv/test/");
		await page.getByRole("checkbox", { name: "Select test/key-1" }).click();
		await page.getByRole("checkbox", { name: "Select test/key-2" }).click();

		const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Export").first().click()]);
		const file = await download.path();
		await page.getByRole("group", { name: "Selection" }).getByRole("button", { name: "Delete…" }).click();
		await submit(page, "Delete 2 entries", "Delete");
		await page.getByText("2 keys deleted.").waitFor();
		await page.getByText("This folder is empty.").waitFor();

		expect(await listKeys("test/")).toEqual([]);
		await button(page, "More").click();
		const [chooser] = await Promise.all([page.waitForEvent("filechooser"), button(page, "Import").click()]);
		await chooser.setFiles(file);
		await dialog(page, /^Import /)
			.getByRole("button", { name: "Continue" })
			.click();
		await page.getByText("Creates 2 keys").waitFor();
		await savePicture(page, "import");
		await dialog(page, /^Import keys/)
			.getByRole("button", { name: "Import" })
			.click();
		await page.getByRole("row", { name: /key-1/ }).waitFor();

		expect(await textOf("test/key-1")).toBe("other");
		await button(page, "Undo").click();
		await page.getByText("This folder is empty.").waitFor();
		expect(await listKeys("test/")).toEqual([]);

		await ui.leave();
	});

	it("lets the user decide if both changed the same text", async () => {
		const page = await ui.open("dc1/kv/app/web.json");
		await button(page, "Edit").click();
		await replaceWord(page, "80", "8080");
		await agent.client.kv.put("app/web.json", original.replace("80", "90").replace("4", "5"), { flags });
		await page.getByText(/^Someone saved this change/).waitFor();
		await savePicture(page, "conflict");
		await button(page, "Merge both").click();
		await page.getByText(/^Both of you changed the same text/).waitFor();
		await expectAccessible(page);
		await savePicture(page, "both changed the same text");
		await button(page, "Save…").click();
		await submit(page, "Save app/web.json", "Save");

		expect(await textOf("app/web.json")).toBe(original.replace("80", "8080"));
		await ui.leave();
	});

	it("says that a folder is empty, and keeps the value of a deleted key", async () => {
		const page = await ui.open("dc1/kv/nothing/");
		await page.getByText("This folder is empty.").waitFor();
		await page.goto(`${ui.root}ui/dc1/kv/app/web.json`);
		await button(page, "Edit").waitFor();
		await agent.client.kv.delete("app/web.json");
		await page.getByText("This key was deleted. Its last value was:").waitFor();
		await button(page, "Show value").click();
		await page.getByText('"workers"').waitFor();
		await ui.leave("404");
	});

	it("opens keys that are not text or do not fit into a path", async () => {
		const page = await ui.open("dc1/kv/logo");
		await button(page, "Show value").click();
		await page.getByText("000000  ff d8 41").waitFor();
		expect(await button(page, "Edit").count()).toBe(0);

		await page.getByRole("link", { name: "Keys", exact: true }).last().click();
		await page.getByRole("row", { name: /odd/ }).getByRole("link").click();
		await page
			.getByRole("row", { name: /odd\/\// })
			.getByRole("link")
			.click();
		await page.getByRole("row", { name: /name/ }).getByRole("link").click();
		await page.getByRole("heading", { name: "name" }).waitFor();
		await button(page, "Show value").click();
		await page.getByText("an odd name").waitFor();
		await ui.leave();
	});
});

/** Imports keys as `disco kv import` does. */
async function put(folder: string, count: number, nameOf: (number: number) => string): Promise<void> {
	const keys = Array.from({ length: count }, (_, number) => ({
		key: folder + nameOf(number),
		flags: number,
		value: Buffer.from(`value ${number}`).toString("base64"),
	}));
	const url = `http://${host}:8500/v1/disco/kv-import/`;
	const response = await fetch(url, { method: "PUT", body: JSON.stringify(keys) });
	expect(response.status, await response.text()).toBe(200);
}
