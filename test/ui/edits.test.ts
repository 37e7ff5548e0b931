import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { openBrowser, type UiBrowser } from "./browser.ts";

// Undo is exact, nothing is saved that nobody typed, and nothing typed is lost.

const host = newHost();
const options = 'acl { enabled = true default_policy = "allow" tokens { initial_management = "root" } }';

let agent: DevAgent;
let ui: UiBrowser;
/** Acts as a second user. */
const client = createClient({ address: `${host}:8500`, token: "root" });

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const confirm = (page: Page, verb: string) =>
	page.getByRole("dialog").getByRole("button", { name: verb, exact: true }).click();

beforeAll(async () => {
	agent = await startDevAgent(discoWords, host, ["-node=n1", "-hcl", options]);
	ui = await openBrowser(host);
});

afterAll(async () => {
	await ui?.close();
	client.close();
	await agent?.stop();
});

const editor = (page: Page) => page.getByRole("textbox", { name: /^Value of/ });
const readHolder = async (key: string) => (await client.kv.get(key)).value?.Session ?? "";

/** Locks a key, and opens the dialog that releases it. */
async function askToRelease(key: string) {
	const session = await client.session.create({ LockDelay: "0s" });
	await client.kv.put(key, "mine", { acquire: session });

	const page = await ui.open("dc1/locks");
	await page.getByRole("button", { name: new RegExp(`^Release.* ${key}`) }).click();
	return { page, session };
}

async function edit(key: string, value: string): Promise<Page> {
	await client.kv.put(key, value);
	const page = await ui.open(`dc1/kv/${key}`);
	await button(page, "Edit").click();
	await editor(page).waitFor();
	return page;
}

it("does not give a lock back after another session has held it", async () => {
	const { page } = await askToRelease("passed-on");
	await confirm(page, "Release");
	await page.getByText("passed-on is free.").waitFor();

	const other = await client.session.create({});
	await client.kv.put("passed-on", "theirs", { acquire: other });
	await client.kv.put("passed-on", "theirs", { release: other });
	await button(page, "Undo").click();
	await page.getByText("passed-on has changed since its release.").waitFor();
	expect(await readHolder("passed-on")).toBe("");
	await ui.leave();
});

it("offers no Undo for a lock that its holder has given up", async () => {
	const { page, session } = await askToRelease("given-up");
	await client.kv.put("given-up", "mine", { release: session });
	await confirm(page, "Release");

	await page.getByText("given-up was already free.").waitFor();
	expect(await button(page, "Undo").count()).toBe(0);
	await ui.leave();
});

it("does not merge two addresses into a third", async () => {
	const page = await edit("address", "10.0.0.5");
	await editor(page).fill("10.0.1.5");
	await client.kv.put("address", "10.0.0.9");
	await button(page, "Merge both").click();
	await page.getByText(/^Both of you changed the same text/).waitFor();

	await button(page, "Save…").click();
	await confirm(page, "Save");
	await page.getByText("address was saved.").waitFor();
	expect((await client.kv.raw("address")).value?.toString()).toBe("10.0.1.5");
	await ui.leave();
});

it("keeps the note of a save that meets a conflict", async () => {
	const page = await edit("noted", "one");
	await editor(page).fill("two");
	await button(page, "Save…").click();
	await page.getByRole("dialog").getByLabel("Note").fill("the reason");
	await client.kv.put("noted", "three");
	await page.getByText("Someone saved this change").waitFor();
	await confirm(page, "Save");
	await page.getByText("Nothing was saved, because someone else").waitFor();

	await button(page, "Keep mine").click();
	await button(page, "Save…").click();
	expect(await page.getByRole("dialog").getByLabel("Note").inputValue()).toBe("the reason");
	await confirm(page, "Save");
	await page.getByText("noted was saved.").waitFor();
	await ui.leave();
});

it("keeps what was typed during a slow save", async () => {
	const page = await edit("slow", "one");
	await editor(page).fill("two");
	let resume = () => {};
	const resumed = new Promise<void>((resolve) => {
		resume = resolve;
	});
	await page.route("**/v1/kv/slow?*cas=*", (route) => resumed.then(() => route.continue()));

	await button(page, "Save…").click();
	await confirm(page, "Save");
	await confirm(page, "Cancel");
	await editor(page).fill("three");
	resume();

	await page.getByText("slow was saved.").waitFor();
	expect(await editor(page).textContent()).toBe("three");

	// Saving is off while the first save counts as somebody else's change.
	await page
		.getByRole("button", { name: /^Show change/ })
		.nth(1)
		.waitFor();
	await page.getByRole("button", { name: "Save…", disabled: false }).waitFor();
	await button(page, "Discard").click();
	await ui.leave();
});

it("closes an unchanged editor when the value becomes binary", async () => {
	const page = await edit("picture", "text");
	await client.kv.put("picture", Buffer.from([0xff, 0xd8]));

	await editor(page).waitFor({ state: "detached" });
	await page.getByRole("region", { name: "Value" }).waitFor();
	await ui.leave();
});

it("previews a file with 150,000 lines", async () => {
	await client.kv.put("long", "short");
	const page = await ui.open("dc1/kv/long");
	await button(page, "Edit").waitFor();

	const chooser = page.waitForEvent("filechooser");
	await button(page, "More").click();
	await button(page, "Upload a file").click();
	await (await chooser).setFiles({
		name: "long.txt",
		mimeType: "text/plain",
		buffer: Buffer.from("a\n".repeat(150_000)),
	});
	await page.getByRole("dialog").getByText("Writes 300,000 bytes to long.").waitFor();
	await ui.leave();
});

it("shows the blanks at the ends of names", async () => {
	for (const key of ["blanks/a", "blanks/a ", "blanks/ a"]) await client.kv.put(key, "");
	const page = await ui.open("dc1/kv/blanks/");

	const table = page.getByRole("table", { name: "Keys" });
	for (const name of ["a", "a␣", "␣a"]) await table.getByRole("link", { name, exact: true }).waitFor();
	await ui.leave();
});

it("keeps a policy's rules while the user visits another page", async () => {
	const rules = 'key "a" { policy = "read" }';
	const page = await ui.open("dc1/acls/policies/new#token=root");
	await page.getByLabel("Rules").fill(rules);

	await page.getByRole("link", { name: "Nodes" }).click();
	await page.getByRole("heading", { name: "Nodes" }).waitFor();
	await page.goBack();
	expect(await page.getByLabel("Rules").inputValue()).toBe(rules);
	await page.getByLabel("Rules").fill("");
	await ui.leave();
});
