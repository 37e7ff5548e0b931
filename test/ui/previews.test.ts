import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { expectAccessible, openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();
const options = 'acl { enabled = true default_policy = "allow" tokens { initial_management = "root" } }';

let agent: DevAgent;
let ui: UiBrowser;
/** Acts as a second user. */
const client = createClient({ address: `${host}:8500`, token: "root" });

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const confirm = (page: Page, verb: string) =>
	page.getByRole("dialog").getByRole("button", { name: verb, exact: true }).click();
const readValue = async (key: string) => (await client.kv.raw(key)).value?.toString();
const listKeys = async (prefix: string) => (await client.kv.keys(prefix)).value;

async function choose(page: Page, action: string, name?: string): Promise<void> {
	await button(page, "More").click();
	await button(page, action).click();
	if (name === undefined) return;

	await page.getByLabel("New name").fill(name);
	await confirm(page, "Continue");
}

async function chooseImport(page: Page, entries: readonly object[]): Promise<void> {
	const chooser = page.waitForEvent("filechooser");
	await choose(page, "Import");
	const buffer = Buffer.from(JSON.stringify(entries));
	await (await chooser).setFiles({ name: "keys.json", mimeType: "application/json", buffer });
}

async function createToken(Name: string, Rules: string) {
	await client.acl.createPolicy({ Name, Rules });
	return client.acl.createToken({ Description: Name, Policies: [{ Name }] });
}

describe("previews of changes to keys in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-hcl", options]);
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		client.close();
		await agent?.stop();
	});

	it("shows a new preview if a second user writes the targets of a copy", async () => {
		for (const key of ["from/a", "from/b", "from/c", "to/b"]) await client.kv.put(key, "mine");
		await client.kv.put("to/c", "old");
		const page = await ui.open("dc1/kv/from/");
		await choose(page, "Copy to…", "to/");
		await page.getByText("Overwrites 1 key").waitFor();

		for (const key of ["to/a", "to/b"]) await client.kv.put(key, "theirs");
		await confirm(page, "Copy");
		await page.getByText("The keys have changed since the last preview.").waitFor();
		await page.getByText("Overwrites 3 keys").waitFor();
		await expectAccessible(page);
		expect([await readValue("to/a"), await readValue("to/b")]).toEqual(["theirs", "theirs"]);

		await confirm(page, "Copy");
		await page.getByText("3 keys overwritten.").waitFor();
		await ui.leave("412");
	});

	it("deletes no key that its preview has not listed", async () => {
		await client.kv.put("old/a", "1");
		const page = await ui.open("dc1/kv/old/");
		await choose(page, "Delete…");
		await page.getByText("Deletes 1 key").waitFor();

		await client.kv.put("old/b", "2");
		await confirm(page, "Delete");
		await page.getByText("Deletes 2 keys").waitFor();
		expect(await listKeys("old/")).toEqual(["old/a", "old/b"]);
		await ui.leave("412");
	});

	it("says that large values cannot be restored, and names the command that imports them", async () => {
		const value = "x".repeat(400_000);
		const entries = Array.from({ length: 8 }, (_, at) => ({ key: `large/${at}`, value: btoa(value) }));
		for (const { key } of entries) await client.kv.put(key, value);

		const page = await ui.open("dc1/kv/large/");
		await choose(page, "Delete…");
		await page.getByText(/^This cannot be undone, because the keys are too many or too large/).waitFor();
		await confirm(page, "Delete");
		await page.getByText("8 keys deleted.").waitFor();
		expect(await button(page, "Undo").count()).toBe(0);

		await chooseImport(page, entries);
		await page.getByText(/too large for one change.*disco kv import @keys.json/).waitFor();
		await chooseImport(page, entries.slice(0, 6));
		await confirm(page, "Continue");
		await confirm(page, "Import");
		await page.getByText(/exceed 2 MiB.*disco kv import @keys.json/).waitFor();
		await ui.leave("413");
	});

	it("treats the prefix of an import as a folder", async () => {
		const page = await ui.open("dc1/kv/");
		await chooseImport(page, [{ key: "g/a", value: "" }]);
		await page.getByLabel("Key prefix").fill("restored");
		await confirm(page, "Continue");
		await confirm(page, "Import");
		await page.getByText("1 key created.").waitFor();
		expect(await listKeys("restored")).toEqual(["restored/g/a"]);
		await ui.leave();
	});

	it("says that a move ends a lock, and leaves hidden keys behind", async () => {
		await client.kv.put("jobs/leader", "", { acquire: await client.session.create({ Name: "worker" }) });
		await client.kv.put("jobs/secret", "");
		const { SecretID: secret } = await createToken("mover", 'key "jobs/secret" { policy = "deny" }');

		const page = await ui.open(`dc1/kv/jobs/#token=${secret}`);
		await choose(page, "Move to…", "tasks/");
		await page.getByText(/^Ends the lock on jobs\/leader\./).waitFor();
		await page.getByText(/^Keys that this token cannot read are left out/).waitFor();
		await ui.leave();
	});

	it("offers neither an Undo nor a dialog in another datacenter", async () => {
		await ui.page.route("**/v1/catalog/datacenters", (route) => route.fulfill({ json: ["dc1", "dc2"] }));
		await client.kv.put("local/a", "");
		const page = await ui.open("dc1/kv/local/");
		await choose(page, "Delete…");
		await confirm(page, "Delete");
		await button(page, "Undo").waitFor();

		await page.getByRole("combobox", { name: "Datacenter" }).selectOption("dc2");
		await button(page, "Undo").waitFor({ state: "detached" });
		await button(page, "New key").click();
		await page.getByRole("dialog").waitFor();

		await page.goBack();
		await page.getByRole("dialog").waitFor({ state: "detached" });
		await button(page, "Undo").click();
		await page.getByText("Undone.").waitFor();
		await ui.leave("500");
	});

	it("says that “Select all” covers only the listed names", async () => {
		const entries = Array.from({ length: 1_001 }, (_, at) => ({ Key: `many/${at}`, Value: "", Flags: 0 }));
		await client.kv.import(entries);
		const page = await ui.open("dc1/kv/many/");
		await page.getByRole("checkbox", { name: "Select all" }).click();
		await page.getByText("More names exist than the 1,000 that are listed.").waitFor();
		await ui.leave();
	});
});
