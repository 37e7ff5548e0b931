import { mkdirSync, readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { chromium, type Page } from "playwright-core";
import { expect, it } from "vitest";

// Opens the web UI in a real browser, through a reverse proxy with one rule. Tests find elements by role and name only,
// as a screen reader finds them.

const require = createRequire(import.meta.url);
const axe = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");

const prefix = "/tools/disco";
/** Tells the proxy which address to use. */
const fromHeader = "x-test-from";

const allViews = [
	{ name: "light, 1280 px", scheme: "light", width: 1280 },
	{ name: "dark, 360 px", scheme: "dark", width: 360 },
	{ name: "dark, 1280 px", scheme: "dark", width: 1280 },
	{ name: "light, 360 px", scheme: "light", width: 360 },
] as const;

const isExploring = process.env["DISCO_EXPLORE"] !== undefined;
/** The colour schemes and widths to test. `npm run explore` also tests the other combinations. */
const views = isExploring ? allViews : allViews.slice(0, 2);

export type View = (typeof allViews)[number];

export interface UiBrowser {
	/** The agent's URL behind the proxy, with a trailing slash. */
	readonly root: string;
	readonly page: Page;
	/** Console errors, content security policy violations, and requests outside the prefix. */
	readonly problems: string[];
	/**
	 * Opens a UI path, such as `dc1/services/web`. All tests in a file share one tab, because a new tab needs a new
	 * process. `from` is the loopback address from which the page's requests reach the agent.
	 */
	open(path: string, view?: View, from?: string): Promise<Page>;
	/**
	 * Ends a test: clears the tab, and fails if it had problems. The browser reports failed requests, so list the
	 * `expected` ones.
	 */
	leave(...expected: readonly string[]): Promise<void>;
	close(): Promise<void>;
}

/** Starts a browser and a proxy for the agent at `host:8500`. */
export async function openBrowser(host: string): Promise<UiBrowser> {
	const problems: string[] = [];
	const proxy = createServer((incoming, response) => {
		if (incoming.url === "/empty") return void response.setHeader("Content-Type", "text/html").end();
		const path = incoming.url?.startsWith(`${prefix}/`) ? incoming.url.slice(prefix.length) : undefined;
		if (path === undefined) problems.push(`${incoming.url} is outside of the prefix`);

		const { method } = incoming;
		const { [fromHeader]: from = "127.0.0.1", ...headers } = incoming.headers;
		const target = { host, port: 8500, path: path ?? "/outside", localAddress: String(from) };

		const sent = request({ ...target, method, headers }, (received) => {
			response.writeHead(received.statusCode ?? 502, received.headers);
			// If the agent exits in the middle of a response, close the browser's connection too.
			pipeline(received, response, () => {});
		});

		sent.on("error", () => response.destroy());
		response.on("close", () => sent.destroy());
		incoming.pipe(sent);
	});

	await new Promise<void>((resolve) => proxy.listen(0, host, resolve));
	const root = `http://${host}:${(proxy.address() as AddressInfo).port}${prefix}/`;
	const browser = await chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args: ["--no-sandbox"] });
	const page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();

	// With this timeout, a missing element fails with its name instead of running into the test's timeout.
	page.setDefaultTimeout(30_000);

	page.on("console", (message) => {
		if (message.type() === "error") problems.push(message.text());
	});

	page.on("pageerror", ({ message }) => problems.push(message));
	const empty = async () => {
		await page.unrouteAll({ behavior: "ignoreErrors" });
		await page.goto(new URL("/empty", root).href);
		await page.evaluate("sessionStorage.clear(), localStorage.clear()");
		return problems.splice(0);
	};

	return {
		root,
		page,
		problems,
		async open(path, view = allViews[0], from = "127.0.0.1") {
			// A test that failed has not left its page.
			if (page.url().startsWith(root)) await empty();
			await page.setViewportSize({ width: view.width, height: 800 });
			await page.emulateMedia({ colorScheme: view.scheme });
			await page.setExtraHTTPHeaders({ [fromHeader]: from });
			await page.goto(`${root}ui/${path}`);
			return page;
		},
		async leave(...expected) {
			expect((await empty()).filter((problem) => !expected.some((text) => problem.includes(text)))).toEqual([]);
		},
		async close() {
			await browser.close();
			proxy.closeAllConnections();
			proxy.close();
		},
	};
}

/**
 * Defines a test that opens `path` and performs the task with `run`. `npm run explore` runs it in every view; otherwise
 * its name determines a single view. Afterwards the page must be accessible, and there must be no problems. With
 * DISCO_SCREENSHOTS=DIR, it saves a screenshot of the final state.
 */
export function inEachView(
	task: string,
	ui: () => UiBrowser,
	path: string,
	run: (page: Page, view: View) => Promise<void>,
): void {
	const chosen = isExploring ? views : views.slice(task.length % views.length).slice(0, 1);
	it.each(chosen)(`${task} ($name)`, async (view) => {
		const page = await ui().open(path, view);
		await run(page, view);
		await expectAccessible(page);
		await savePicture(page, `${task} ${view.name}`);
		await ui().leave();
	});
}

/** Waits for the tab's title, which a page sets only after it has been painted. */
export async function expectTitle(page: Page, title: string | RegExp): Promise<void> {
	const expected: unknown = typeof title === "string" ? title : expect.stringMatching(title);
	await expect.poll(() => page.title(), { timeout: 30_000 }).toEqual(expected);
}

/**
 * Presses `g` and a section's key. The second key must follow within 1.5 s, so this does not wait for a busy page to
 * handle the first.
 */
export async function goWithKeys(page: Page, key: string): Promise<void> {
	await Promise.all([page.keyboard.press("g"), page.keyboard.press(key)]);
}

interface Violation {
	readonly id: string;
	readonly help: string;
	readonly nodes: readonly { readonly html: string }[];
}

/**
 * Fails if axe finds a WCAG 2.2 AA violation on the page in its current state, or if the page can be scrolled sideways.
 */
export async function expectAccessible(page: Page): Promise<void> {
	if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe);
	const violations = (await page.evaluate(`axe.run({ resultTypes: ["violations"], runOnly: [
		"wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice",
	] }).then(({ violations }) => violations)`)) as readonly Violation[];
	expect(violations.map(({ id, help, nodes }) => `${id}: ${help}: ${nodes.map(({ html }) => html).join(" ")}`)).toEqual(
		[],
	);
	expect(await page.evaluate("document.documentElement.scrollWidth - innerWidth")).toBeLessThanOrEqual(0);
}

/**
 * Checks an additional page state, but only in `npm run explore`. The short run checks each page once, because axe
 * takes most of a test's time.
 */
export async function expectAccessibleIfLong(page: Page): Promise<void> {
	if (isExploring) await expectAccessible(page);
}

/** With DISCO_SCREENSHOTS=DIR, saves a screenshot of the page in that directory. */
export async function savePicture(page: Page, name: string): Promise<void> {
	const dir = process.env["DISCO_SCREENSHOTS"];
	if (dir === undefined) return;
	mkdirSync(dir, { recursive: true });
	await page.screenshot({ path: join(dir, `${name.replaceAll(/[^\w]+/g, "-")}.png`), fullPage: true });
}
