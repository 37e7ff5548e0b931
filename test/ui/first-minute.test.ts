import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { createClient } from "../../client/index.ts";
import { start, type TestProgram, temporaryDir } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { expectAccessible, openBrowser, savePicture, type UiBrowser } from "./browser.ts";

const host = newHost();
const client = createClient({ address: `${host}:8500` });

let ui: UiBrowser;

async function startDev(...options: string[]): Promise<TestProgram> {
	const program = start(["dev", `-bind=${host}`, ...options], { cwd: temporaryDir() });
	await eventually("disco dev is ready", () => program.output().includes("disco is ready"));
	return program;
}

async function stop({ child, ended }: TestProgram): Promise<void> {
	child.kill("SIGTERM");
	await ended;
}

const row = (page: Page, name: RegExp) => page.getByRole("row", { name });

/** Starts a server that leaves health checks waiting until the test gives their path a status. */
async function startSlowApplication() {
	const statuses = new Map<string, number>();
	const waiting = new Set<ServerResponse>();
	function respond(): void {
		for (const response of waiting) {
			const status = statuses.get(response.req.url ?? "");
			if (status !== undefined && waiting.delete(response)) response.writeHead(status).end();
		}
	}

	const server = createServer((_request, response) => {
		waiting.add(response);
		respond();
	});
	await once(server.listen(0, host), "listening");
	onTestFinished(() => server.close().closeAllConnections());

	return {
		url: `http://${host}:${(server.address() as AddressInfo).port}`,
		setStatus(id: string, status: number) {
			statuses.set(`/${id}`, status);
			respond();
		},
	};
}

beforeAll(async () => {
	ui = await openBrowser(host);
});
afterAll(async () => {
	client.close();
	await ui?.close();
});

describe("the UI of disco dev in Chromium", () => {
	let dev: TestProgram;
	beforeAll(async () => {
		dev = await startDev();
	});
	afterAll(() => stop(dev));

	it("shows the sample's route, with a link to the balancer's port", async () => {
		const page = await ui.open("dc1/routes");
		const link = row(page, /localhost\/demo.*api.*2 of 2/).getByRole("link", { name: "http://localhost/demo" });
		await expect.poll(() => link.getAttribute("href"), { timeout: 30_000 }).toBe("http://localhost:8080/demo");
		await savePicture(page, "first routes");

		await page.keyboard.press("Control+k");
		await page.getByRole("combobox").fill("localhost/demo");
		await page.getByRole("option", { name: /^Route http:..localhost.demo/ }).click();
		await page.waitForURL(/routes\?filter=http/);

		await page.getByRole("button", { name: "How to add a route" }).click();
		await page.getByText("disco services register").waitFor();
		await ui.leave();
	});

	it("does not advise adding servers", async () => {
		const page = await ui.open("dc1/cluster");
		await page.getByText("This development agent is the only server").waitFor();
		await page.getByRole("heading", { name: "Servers" }).waitFor();
		expect(await page.getByRole("main").innerText()).not.toMatch(/two more|add two|retry-join/i);
		await savePicture(page, "first cluster");
		await ui.leave();
	});

	it("shows an instance as starting until its first result, and a failure only after a real one", async () => {
		const { url, setStatus } = await startSlowApplication();
		for (const ID of ["good", "bad"]) {
			const Check = { HTTP: `${url}/${ID}`, Interval: "1s", Timeout: "5m", Notes: "a note" };
			await client.agent.registerService({ ID, Name: "fresh", Check });
		}

		const page = await ui.open("dc1/services");
		await row(page, /fresh.*2 starting/)
			.getByRole("link", { name: "fresh" })
			.click();
		await row(page, /good.*Starting from/).waitFor();
		expect(await page.getByRole("main").innerText()).not.toMatch(/Down from|undefined/);
		await expectAccessible(page);
		await savePicture(page, "first starting");

		setStatus("bad", 500);
		await row(page, /bad.*Down from.*500/).waitFor();
		for (const id of ["good", "bad"]) setStatus(id, 200);
		await row(page, /bad.*Down from.*Healthy for.*after a failure/).waitFor();
		await row(page, /good.*Healthy for/).waitFor();
		expect(await row(page, /good/).innerText()).not.toMatch(/Down|failure/);
		await savePicture(page, "first started");

		await ui.open("dc1/changes");
		await row(page, /good.*Starting → healthy/).waitFor();
		await row(page, /bad.*Starting → down/).waitFor();
		await row(page, /bad.*Down → healthy/).waitFor();
		await savePicture(page, "first changes");
		await ui.leave();
	});

	it("shows the whole cause of a failure at 1,280 pixels", async () => {
		const longestAddress = host.replace(/\d+\.\d+$/, "250.250:10999");
		const Check = { HTTP: `http://${longestAddress}/health`, Interval: "1s" };
		await client.agent.registerService({ Name: "shop", Port: 10999, Meta: { route: "http://shop.test" }, Check });

		for (const path of ["routes", "services", "services/shop", ""]) {
			const page = await ui.open(`dc1/${path}`);
			const cause = page.getByRole("cell", { name: `connection refused at ${longestAddress}` }).first();
			await cause.waitFor();
			// The duration is added when the history has loaded.
			if (path === "services/shop") await cause.getByText(/ for .* min/).waitFor();
			const isCut = await cause.evaluate((cell) =>
				[cell, ...cell.children].some(
					(each) => each.scrollWidth > each.clientWidth || each.scrollHeight > each.clientHeight + 1,
				),
			);
			await savePicture(page, `first cause ${path}`);
			expect(isCut, path).toBe(false);
		}
		await ui.leave();
	});
});

it("the Routes page says what to install if HAProxy is missing", async () => {
	const dev = await startDev("-haproxy=/nonexistent/haproxy");
	onTestFinished(() => stop(dev));

	const page = await ui.open("dc1/routes");
	await page.getByText("sudo apt install haproxy").waitFor();
	await savePicture(page, "first without haproxy");
	await ui.leave();
});
