import type { Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import {
	expectAccessible,
	expectAccessibleIfLong,
	inEachView,
	openBrowser,
	savePicture,
	type UiBrowser,
} from "./browser.ts";

const host = newHost();
const options = 'acl { enabled = true default_policy = "allow" tokens { initial_management = "root" } }';
const original = '{\r\n\t"id": 12345678901234567890, "Workers":   4\r\n}';
const flags = 18446744073709551615n;

let agent: DevAgent;
let ui: UiBrowser;

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const dialog = (page: Page, name: string | RegExp) => page.getByRole("dialog", { name });
const editor = (page: Page) => page.getByRole("textbox", { name: /^Value of/ });
const readValue = async (key: string) => (await agent.client.kv.raw(key)).value?.toString();
const flagsOf = async (key: string) => (await agent.client.kv.get(key)).value?.Flags;

/** Chooses an action from the menu. */
async function choose(page: Page, action: string): Promise<void> {
	await button(page, "More").click();
	await button(page, action).click();
}

async function submit(page: Page, title: string, verb: string): Promise<void> {
	await dialog(page, title).getByRole("button", { name: verb, exact: true }).click();
	await dialog(page, title).waitFor({ state: "detached" });
}

describe("actions for keys in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-hcl", options]);
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		await agent?.stop();
	});
	beforeEach(async () => {
		await agent.client.kv.delete("", { recurse: true });
		await agent.client.kv.put("app/web.json", original, { flags });
		await agent.client.kv.put("app/worker.yaml", "queue: mail\n");
	});

	inEachView(
		"finds a word in the editor, and formats JSON",
		() => ui,
		"dc1/kv/app/web.json",
		async (page, { name: view }) => {
			await button(page, "Edit").click();
			await editor(page).waitFor();
			await page.keyboard.press("Control+f");
			await page.keyboard.type("workers");
			await page.keyboard.press("Enter");
			await expectAccessibleIfLong(page);
			await savePicture(page, `found in the editor ${view}`);
			await page.keyboard.press("Escape");
			await page.keyboard.type("staff");
			await button(page, "Format").click();
			await button(page, "Save…").click();
			await submit(page, "Save app/web.json", "Save");

			expect(await readValue("app/web.json")).toBe('{\r\n  "id": 12345678901234567890,\r\n  "staff": 4\r\n}');
			await page.getByText("app/web.json was saved.").waitFor();
		},
	);

	it("moves a key into another folder, and undoes the move", async () => {
		const page = await ui.open("dc1/kv/app/web.json");
		await choose(page, "Move to…");
		await dialog(page, "Move app/web.json").getByLabel("New name").fill("archive/");
		await dialog(page, "Move app/web.json").getByRole("button", { name: "Continue" }).click();

		const question = dialog(page, "Move app/web.json to archive/web.json");
		await question.getByText("Creates 1 key").waitFor();
		await question.getByText("Deletes 1 key").waitFor();
		await submit(page, "Move app/web.json to archive/web.json", "Move");
		await page.getByText("1 key created, 1 key deleted.").waitFor();
		await button(page, "Edit").waitFor();

		expect([await readValue("archive/web.json"), await readValue("app/web.json")]).toEqual([original, undefined]);
		expect(await flagsOf("archive/web.json")).toBe(flags);
		await button(page, "Undo").click();
		await page.waitForURL(`${ui.root}ui/dc1/kv/app/web.json`);
		expect([await readValue("archive/web.json"), await readValue("app/web.json")]).toEqual([undefined, original]);

		await ui.leave("404");
	});

	it("keeps values out of the page until the user asks for them", async () => {
		const page = await ui.open("dc1/kv/app/");
		const row = page.getByRole("row", { name: /worker.yaml/ });
		await row.waitFor();
		expect(await page.content()).not.toContain("queue");

		await row.getByRole("button", { name: "Show value" }).click();
		await row.getByText("queue: mail").waitFor();
		await page
			.getByRole("row", { name: /web.json/ })
			.getByText(/bytes$/)
			.click();
		await page.getByRole("region", { name: "History" }).getByRole("listitem").first().waitFor();

		expect(await page.content()).not.toMatch(/Workers|revision/);
		await page.keyboard.press("v");
		await page.getByText('"Workers"').waitFor();
		await ui.leave();
	});

	it("keeps the indentation of a line in the editor", async () => {
		const page = await ui.open("dc1/kv/app/worker.yaml");
		await button(page, "Edit").click();
		await editor(page).waitFor();
		await page.keyboard.press("Control+End");
		await page.keyboard.type("  a: {}");
		for (const key of ["ArrowLeft", "Enter", "b", "Enter", "Backspace", "c", "Control+s"])
			await page.keyboard.press(key);
		await dialog(page, "Save app/worker.yaml").getByRole("button", { name: /^Save/ }).click();
		await page.getByText("app/worker.yaml was saved.").waitFor();
		expect(await readValue("app/worker.yaml")).toBe("queue: mail\n  a: {\n  b\nc\n  }");
		await ui.leave();
	});

	it("moves a folder", async () => {
		const page = await ui.open("dc1/kv/app/");
		await choose(page, "Move to…");
		await dialog(page, "Move app/").getByLabel("New name").fill("old/app");
		await dialog(page, "Move app/").getByRole("button", { name: "Continue" }).click();
		await submit(page, "Move app/ to old/app/", "Move");
		await page.getByRole("row", { name: /worker.yaml/ }).waitFor();
		expect((await agent.client.kv.keys("")).value).toEqual(["old/app/web.json", "old/app/worker.yaml"]);
		expect(await flagsOf("old/app/web.json")).toBe(flags);
		await ui.leave();
	});

	it("replaces a value with a file", async () => {
		const page = await ui.open("dc1/kv/app/web.json");
		const upload = async (name: string, bytes: Buffer) => {
			const chosen = page.waitForEvent("filechooser");
			await choose(page, "Upload a file");
			await (await chosen).setFiles({ name, mimeType: "application/octet-stream", buffer: bytes });
		};

		const logo = Buffer.from([0xff, 0xd8, 0x00, 0x0d, 0x0a]);
		await upload("logo.jpg", logo);
		await dialog(page, "Upload logo.jpg").getByText("Writes 5 bytes to app/web.json.").waitFor();
		await submit(page, "Upload logo.jpg", "Save");
		await button(page, "Show value").click();
		await page.getByText("This value is not text (UTF-8). It has 5 bytes.").waitFor();

		expect((await agent.client.kv.raw("app/web.json")).value).toEqual(logo);
		expect(await flagsOf("app/web.json")).toBe(flags);
		await ui.leave();
	});

	it("restores a value of the history", async () => {
		await agent.client.kv.put("app/web.json", "a mistake");
		const page = await ui.open("dc1/kv/app/web.json");
		const history = page.getByRole("region", { name: /^History/ });
		await history.getByRole("listitem").nth(1).getByRole("button").click();
		await button(page, "Restore this value…").click();

		const title = await dialog(page, /^Restore an earlier/)
			.getByRole("heading")
			.textContent();
		await dialog(page, /^Restore an earlier/)
			.getByLabel("Note")
			.fill("it was right");
		await submit(page, title ?? "", "Restore");
		await page.getByRole("heading", { name: /^Change at/ }).waitFor({ state: "detached" });
		await page.getByText(/^app\/web.json was restored\.$/).waitFor();

		expect([await readValue("app/web.json"), await flagsOf("app/web.json")]).toEqual([original, flags]);
		expect((await agent.client.kv.history("app/web.json")).value.at(-1)?.Note).toBe("it was right");
		await ui.leave();
	});

	it("undoes the last change of a key as a whole, and says which lock that ends", async () => {
		await agent.client.kv.copy("app/web.json", "app/new", { move: true });
		const page = await ui.open("dc1/kv/app/new");
		await button(page, "Undo last change…").click();
		await dialog(page, "Undo the last change to app/new").getByText("Creates 1 key").waitFor();
		await submit(page, "Undo the last change to app/new", "Undo");
		await page.getByText("This key was deleted. Its last value was:").waitFor();
		expect([await readValue("app/web.json"), await readValue("app/new")]).toEqual([original, undefined]);
		expect(await flagsOf("app/web.json")).toBe(flags);

		await agent.client.kv.put("lock", "", { acquire: await agent.client.session.create({}) });
		await page.goto(`${ui.root}ui/dc1/kv/lock`);
		await button(page, "Undo last change…").click();
		await dialog(page, "Undo the last change to lock")
			.getByText(/^Ends the lock on lock/)
			.waitFor();
		await ui.leave("404");
	});

	it("moves a folder to the root, but not because Enter was pressed twice", async () => {
		const page = await ui.open("dc1/kv/app/");
		await choose(page, "Move to…");
		await dialog(page, "Move app/").getByLabel("New name").fill("/");
		await page.keyboard.press("Enter");
		const preview = dialog(page, "Move app/ to");
		await preview.getByText("Creates 2 keys").waitFor();
		expect(await preview.getByRole("heading").evaluate((heading) => heading.matches(":focus"))).toBe(true);

		await submit(page, "Move app/ to", "Move");
		expect((await agent.client.kv.keys("")).value).toEqual(["web.json", "worker.yaml"]);
		await ui.leave("404");
	});

	it("keeps the names further down a long folder up to date", async () => {
		const name = (number: number) => `key-${String(number).padStart(4, "0")}`;
		const entries = Array.from({ length: 1_200 }, (_, number) => ({ Key: name(number + 1), Value: "", Flags: 0 }));
		await agent.client.kv.import(entries, { prefix: "long/" });

		const page = await ui.open("dc1/kv/long/");
		await page.getByText("The first 1,000 names are shown.").waitFor();
		// The End key scrolls with an animation, and only as far as the page reached when it was last painted.
		const scrollToEnd = () => page.evaluate("scrollTo(0, document.documentElement.scrollHeight)");
		await scrollToEnd();
		await page.getByText("The first 1,000 names are shown.").waitFor({ state: "detached" });
		await scrollToEnd();

		const last = page.getByRole("row", { name: new RegExp(name(1_200)) });
		await last.waitFor();
		await agent.client.kv.delete(`long/${name(1_200)}`);
		await last.waitFor({ state: "detached" });
		await page.getByRole("row", { name: new RegExp(name(1_199)) }).waitFor();
		await ui.leave();
	});

	it("warns before it deletes a folder that is too large to restore", async () => {
		const entries = Array.from({ length: 2_100 }, (_, number) => ({ Key: `${number}`, Value: "", Flags: 0 }));
		for (const prefix of ["large/1/", "large/2/"]) await agent.client.kv.import(entries, { prefix });
		const page = await ui.open("dc1/kv/large/");
		await choose(page, "Delete…");
		await dialog(page, "Delete large/")
			.getByText(/^This cannot be undone/)
			.waitFor();
		await dialog(page, "Delete large/").getByLabel("Type large/ to continue").fill("large/");
		await submit(page, "Delete large/", "Delete");
		await page.getByText("4,200 keys deleted.").waitFor();
		expect(await button(page, "Undo").count()).toBe(0);
		await ui.leave();
	});

	it("saves a value even if another client has locked the key in the meantime", async () => {
		const page = await ui.open("dc1/kv/app/worker.yaml");
		await button(page, "Edit").click();
		await editor(page).waitFor();
		await page.keyboard.type("# ");
		const session = await agent.client.session.create({ Name: "deploy" });
		expect(await agent.client.kv.put("app/worker.yaml", "queue: mail\n", { acquire: session })).toBe(true);
		await page.getByText("Locked by").waitFor();
		await button(page, "Save…").click();
		await submit(page, "Save app/worker.yaml", "Save");
		await page.getByText("app/worker.yaml was saved.").waitFor();
		expect(await readValue("app/worker.yaml")).toBe("# queue: mail\n");
		expect((await agent.client.kv.get("app/worker.yaml")).value?.Session).toBe(session);
		await ui.leave();
	});

	it("shows everything to a token that may only read, and says why it cannot write", async () => {
		const root = { token: "root" };
		await agent.client.acl.createPolicy({ Name: "read", Rules: 'key_prefix "" { policy = "read" }' }, root);
		const { SecretID: secret } = await agent.client.acl.createToken({ Policies: [{ Name: "read" }] }, root);
		const page = await ui.open(`dc1/kv/app/web.json#token=${secret}`);
		const refused = (name: string) => page.getByRole("button", { name, exact: true, disabled: true });

		// Wait for this button, because it shifts "Edit" when the history arrives, and a forced click does not check what
		// it hits.
		await refused("Undo last change…").waitFor();
		await refused("Edit").click({ force: true });
		await page.getByText('This token needs key:write for "app/web.json".').waitFor();
		expect(await editor(page).count()).toBe(0);

		await button(page, "More").click();
		for (const name of ["Move to…", "Delete…", "Upload a file"]) await refused(name).waitFor();
		await expectAccessible(page);
		await savePicture(page, "a key that may only be read");
		await button(page, "Copy to…").click();
		await dialog(page, "Copy app/web.json").getByLabel("New name").fill("copy.json");
		await dialog(page, "Copy app/web.json").getByRole("button", { name: "Continue" }).click();
		await dialog(page, "Copy app/web.json")
			.getByText(/lacks permission 'key:write'/)
			.waitFor();
		await page.goto(`${ui.root}ui/dc1/kv/app/`);
		await page.getByRole("checkbox", { name: "Select app/web.json" }).click();
		await refused("Delete…").first().waitFor();
		await ui.leave("403");
	});
});
