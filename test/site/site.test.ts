import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Browser, chromium, type Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { succeed } from "../support/programs.ts";
import { type FileServer, serveFiles } from "./file-server.ts";

// Builds the manual's site as the workflow does, and reads it in a real browser.

const base = "/manual/";
const workflow = {
	GITHUB_SERVER_URL: "https://git.example.com",
	GITHUB_REPOSITORY: "owner/disco",
	GITHUB_REF_NAME: "v1.2.3",
};

/** Console errors, failed requests, and requests that leave the site. */
const problems: string[] = [];

let dir: string;
let server: FileServer | undefined;
let browser: Browser | undefined;
let page: Page;
let root: string;

beforeAll(async () => {
	dir = mkdtempSync(join(tmpdir(), "disco-site-"));
	const certificates = process.env["DISCO_TEST_CA_CERTS"] ?? process.env["NODE_EXTRA_CA_CERTS"];
	const env = { ...workflow, NODE_EXTRA_CA_CERTS: certificates };
	await succeed("npm", ["run", "site", "--", "--base", base, "--outDir", dir], { env, timeoutMs: 540_000 });
	server = await serveFiles(dir, base);
	root = server.url;

	browser = await chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args: ["--no-sandbox"] });
	page = await browser.newPage({ reducedMotion: "reduce" });
	page.setDefaultTimeout(60_000);

	page.on("pageerror", ({ message }) => problems.push(message));
	page.on("console", (message) => {
		if (message.type() === "error") problems.push(`${message.text()} ${message.location().url}`);
	});

	await page.route(
		({ href }) => !href.startsWith(root),
		(route) => {
			problems.push(`${route.request().url()} is outside of the site`);
			return route.abort();
		},
	);
});

afterEach(() => expect(problems.splice(0)).toEqual([]));

afterAll(async () => {
	await browser?.close();
	server?.close();
	rmSync(dir, { recursive: true, force: true });
});

/** Opens a page, and waits until its script has taken over. */
async function open(path: string, width = 1400): Promise<void> {
	await page.setViewportSize({ width, height: 850 });
	await page.goto(root + path);
	await page.waitForFunction("'__vue_app__' in document.querySelector('#app')");
}

it.each([
	["502", "topics/troubleshooting"],
	["502 bad gateway", "topics/troubleshooting"],
	["wildcard", "topics/certificates"],
	["rollback", "topics/deployments"],
	["How do I roll back?", "topics/deployments"],
	["lost machine", "topics/backup-and-recovery"],
	["server died", "topics/backup-and-recovery"],
	["ERR_SSL_PROTOCOL_ERROR", "topics/troubleshooting"],
	["upload size", "topics/routes"],
	["SERVICE_5000_NAME", "topics/containers"],
])("a search for %s finds %s first", async (query, expected) => {
	await open("");
	// The search box would otherwise begin with the results of the previous query.
	await page.evaluate("sessionStorage.clear()");

	await page.getByRole("button", { name: "Search" }).click();
	await page.getByRole("searchbox").fill(query);
	await page.getByRole("option").first().getByRole("link").first().click();

	await expect.poll(() => new URL(page.url()).pathname).toBe(`${base}${expected}.html`);
});

it("the home page is the index, and the sidebar has its groups", async () => {
	await open("");
	const [title, ...groups] = readFileSync("docs/README.md", "utf8").match(/(?<=^##? ).+/gm) ?? [];

	expect(await page.getByRole("heading", { level: 1 }).textContent()).toContain(title);
	expect(await page.locator(".VPSidebar h2").allTextContents()).toEqual(groups);
	expect(await page.locator(".VPSidebar .collapsed h2").allTextContents()).toEqual(groups.slice(-2));
});

it("links that leave docs/ lead to the release in the repository", async () => {
	await open("");
	const examples = "https://git.example.com/owner/disco/blob/v1.2.3/examples/README.md";
	expect(await page.locator(`main a[href="${examples}"]`).count()).toBeGreaterThan(0);
});

it("shows braces and placeholders as text, and hides comments", async () => {
	await open("reference/command-line.html");
	const text = await page.getByRole("main").textContent();

	expect(text).toContain("{{.Src}} is the new file");
	expect(text).toContain("-check <CMD>");
	expect(text).not.toContain("<!--");

	await open("topics/templates.html");
	expect(await page.locator("main :not(pre) > code", { hasText: "{{ range service" }).count()).toBeGreaterThan(0);
	expect(await page.locator("main pre", { hasText: "{{ range service" }).count()).toBeGreaterThan(0);
});

it("gives headings the anchors that they have on GitHub", async () => {
	await open("topics/troubleshooting.html");
	expect(await page.getByRole("heading", { name: /^502 Bad Gateway/ }).getAttribute("id")).toBe("502-bad-gateway");
});

it.each(["", "topics/templates.html", "reference/routes.html", "reference/metrics.html", "reference/ui.html"])(
	"/%s fits a narrow screen",
	async (path) => {
		await open(path, 390);
		expect(await page.evaluate("document.documentElement.scrollWidth - innerWidth")).toBeLessThanOrEqual(0);
	},
);
