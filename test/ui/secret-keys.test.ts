import { afterAll, beforeAll, expect, it } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { secureMachines } from "../cluster/secure-machines.ts";
import { newHost } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { expectAccessible, openBrowser, savePicture, type UiBrowser } from "./browser.ts";

const host = newHost();
const { start, stop, readProfile } = secureMachines({ s1: host });
let client: Client;
let ui: UiBrowser;

beforeAll(async () => {
	start("s1", "init", "-ui");
	client = createClient({ address: `${host}:8500`, token: (await eventually("the profile", readProfile)).token });
	await eventually("a secure cluster", () => client.kv.put("ready", "yes", { secret: true }));
	ui = await openBrowser(host);
});
afterAll(async () => {
	await ui?.close();
	client?.close();
	await stop("s1");
});

it("marks a key, shows its value only on request, and keeps the mark in an undo", async () => {
	await client.kv.put("app/pw", "first-horse");
	const page = await ui.open("dc1/kv/app/pw");
	const button = (name: string) => page.getByRole("button", { name, exact: true });
	const confirm = async (verb: string) => {
		expect(await page.getByRole("dialog").innerText()).not.toContain("horse");
		await page.getByRole("dialog").getByRole("button", { name: verb, exact: true }).click();
		await page.getByRole("dialog").waitFor({ state: "detached" });
	};
	const stored = async () => (await client.kv.get("app/pw")).value;

	await page.getByLabel("Token", { exact: true }).fill((await readProfile()).token);
	await page.keyboard.press("Enter");
	await button("Edit").click();
	await page.getByRole("checkbox", { name: "Secret" }).check();
	await expectAccessible(page);
	await button("Save…").click();
	await page.getByText("older backups still have them").waitFor();
	await confirm("Save");
	expect(await stored()).toMatchObject({ Secret: true, Value: btoa("first-horse") });

	await client.kv.put("app/pw", "second-horse");
	await expect.poll(() => page.getByRole("button", { name: /^Show change/ }).count()).toBe(2);
	await button("Reveal").waitFor();
	expect(await page.getByRole("main").innerText()).not.toContain("horse");
	await savePicture(page, "secret-key");
	await button("Reveal").click();
	await page.getByText("second-horse").waitFor();

	await button("Undo last change…").click();
	await confirm("Undo");
	expect(await stored()).toMatchObject({ Secret: true, Value: btoa("first-horse") });
	await ui.leave("403", "409");
});
