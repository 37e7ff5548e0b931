/**
 * Measures the web UI with many services while checks change: the agent's CPU time for open pages, and how fast the
 * list appears, filters and scrolls in Chromium. It only prints the results.
 *
 *   npm run build && node --import tsx bench/web-ui.ts
 *
 * Settings: BENCH_SERVICES=5000 BENCH_CHANGES=20 BENCH_PAGES=10 BENCH_SECONDS=20
 */
import { setTimeout as sleep } from "node:timers/promises";
import { chromium, type Page } from "playwright-core";
import { type Agent, startAgent } from "./agents.ts";
import { cpuMs } from "./process-figures.ts";

const services = Number(process.env["BENCH_SERVICES"] ?? 5_000);
const changesPerSecond = Number(process.env["BENCH_CHANGES"] ?? 20);
const pages = Number(process.env["BENCH_PAGES"] ?? 10);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 20);
const nodes = 400;
const host = "127.0.56.1";
const base = `http://${host}:8500`;
const list = `${base}/v1/internal/ui/services?brief`;

async function register(service: number, status: "passing" | "critical"): Promise<void> {
	const name = service === 0 ? "payments" : `service-${service}`;
	const check = {
		CheckID: `http:${name}`,
		Name: "http",
		ServiceID: name,
		Status: status,
		Output: "HTTP GET /: 200 OK",
	};
	const response = await fetch(`${base}/v1/catalog/register`, {
		method: "PUT",
		body: JSON.stringify({
			...{ Node: `node-${service % nodes}`, Address: "10.0.0.1", SkipNodeUpdate: true },
			Service: { ID: name, Service: name, Port: 80, Tags: ["http", `v${service % 9}`] },
			Checks: [check],
		}),
	});

	if (!response.ok) throw new Error(await response.text());
}

async function fill(): Promise<void> {
	const left = Array.from({ length: services }, (_, service) => service);
	const work = async () => {
		for (let service = left.pop(); service !== undefined; service = left.pop()) await register(service, "passing");
	};
	await Promise.all(Array.from({ length: 16 }, work));
}

/** Changes checks until `signal` is aborted. Returns the number of changes. */
async function change(signal: AbortSignal): Promise<number> {
	const startMs = performance.now();
	let count = 0;
	for (; !signal.aborted; count++) {
		const round = Math.floor(count / services);
		await register(1 + ((count * 37) % (services - 1)), round % 2 === 0 ? "critical" : "passing");
		await sleep(Math.max(0, startMs + (count * 1_000) / changesPerSecond - performance.now()));
	}
	return count;
}

/** Reads the list the way a page does: once in full, and then only its changes. */
async function openPage(signal: AbortSignal): Promise<void> {
	const first = await fetch(list, { signal });
	await first.arrayBuffer();
	const headers = { "Last-Event-ID": first.headers.get("x-consul-index") ?? "" };
	const stream = await fetch(`${list}&stream&delta`, { signal, headers });
	for await (const _ of stream.body ?? []);
}

/** Returns how much of a core the agent uses, as a percentage. */
async function load(agent: Agent): Promise<number> {
	const startMs = performance.now();
	const before = cpuMs(agent.process.pid);
	await sleep(seconds * 1_000);
	return ((cpuMs(agent.process.pid) - before) * 100) / (performance.now() - startMs);
}

async function measureAgent(agent: Agent): Promise<void> {
	const without = await load(agent);
	const open = new AbortController();
	const ended = Array.from({ length: pages }, () => openPage(open.signal).catch(() => {}));
	await sleep(5_000);
	const withPages = await load(agent);
	open.abort();
	await Promise.all(ended);
	console.log(
		`agent: ${without.toFixed(1)} % of a core without pages, ${withPages.toFixed(1)} % with ${pages} pages of ${services} services`,
	);
}

async function measurePage(): Promise<void> {
	const browser = await chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args: ["--no-sandbox"] });
	const page = await browser.newPage({ viewport: { width: 1_280, height: 800 } });
	const startMs = performance.now();
	await page.goto(`${base}/ui/dc1/services?sort=name`);
	await page.getByRole("row", { name: /payments/ }).waitFor();
	console.log(`page: the list appeared after ${(performance.now() - startMs).toFixed(0)} ms`);
	console.log(`page: the longest frame while scrolling took ${(await longestFrameMs(page)).toFixed(0)} ms`);
	await page.evaluate("scrollTo(0, 0)");
	console.log(`page: the list was filtered after ${(await filterMs(page)).toFixed(0)} ms`);
	await browser.close();
}

/** Scrolls through the list, and returns the longest time between two frames. */
async function longestFrameMs(page: Page): Promise<number> {
	await page.mouse.move(600, 500);
	await page.evaluate(`globalThis.longest = 0; {
		let last = performance.now();
		const next = (now) => {
			globalThis.longest = Math.max(globalThis.longest, now - last);
			last = now;
			requestAnimationFrame(next);
		};
		requestAnimationFrame(next);
	}`);

	for (let step = 0; step < 200; step++) {
		await page.mouse.wheel(0, 300);
		await sleep(16);
	}

	return Number(await page.evaluate("globalThis.longest"));
}

const agent = await startAgent("disco", host);
try {
	await fill();
	const changing = new AbortController();
	const startMs = performance.now();
	const changed = change(changing.signal);
	await measureAgent(agent);
	await measurePage();
	changing.abort();
	const rate = ((await changed) * 1_000) / (performance.now() - startMs);
	console.log(`${rate.toFixed(1)} checks changed each second`);
} finally {
	await agent.close();
}

/**
 * Types a name into the filter, and returns the time until the other rows are gone. It is measured in the page, without
 * the test's own waits.
 */
function filterMs(page: Page): Promise<number> {
	return page.evaluate(`new Promise((done) => {
		const field = document.querySelector("main input[type=search]");
		const startMs = performance.now();
		field.value = "payments";
		field.dispatchEvent(new Event("input", { bubbles: true }));
		const look = () =>
			document.querySelector("main table").textContent.includes("service-1")
				? requestAnimationFrame(look)
				: done(performance.now() - startMs);
		look();
	})`);
}
