import { hostname } from "node:os";
import type { Announcement } from "../lib/api/index.ts";
import { isHttpStatus } from "./errors.ts";
import type { Requester } from "./http/request.ts";
import type { AnnouncedTool } from "./options.ts";

/** How often the tool looks whether its state has changed. */
const checkMs = 1_000;
/** An unchanged state is sent again after this time, because the agent forgets it after 30 s. */
const repeatMs = 10_000;
const timeoutMs = 5_000;
/** Pause after a failure, so that a busy tool does not repeat a refused announcement with each answer that it gets. */
const retryMs = 5_000;
/** The agent refuses announcements above 256 KiB. */
const bytesMax = 250_000;

/**
 * Adds the tool's name to each request, and announces its state while the agent accepts that. The agent says so in its answers, so Consul and
 * older agents get no further requests.
 */
export function withAnnouncements(requester: Requester, tool: AnnouncedTool): Requester {
	const { name } = tool;
	const host = hostname();
	const own = {
		Name: name,
		ID: String(process.pid),
		Host: host,
		StartedAt: new Date().toISOString(),
	};
	const header = `${name};${process.pid};${host.replaceAll(/[^!-~]|;/g, "")}`;
	let timer: NodeJS.Timeout | undefined;
	let sent = "";
	let sentAtMs = 0;
	let notBeforeMs = 0;
	let isOver = false;

	const named = <Options extends Parameters<Requester["request"]>[0]>(options: Options): Options => ({
		...options,
		headers: { "x-disco-client": header, ...options.headers },
	});
	const noticed = <Answer extends { readonly headers: Readonly<Record<string, unknown>> }>(answer: Answer): Answer => {
		if (timer === undefined && !isOver && answer.headers["x-disco-announce"] !== undefined) {
			next(Math.max(0, notBeforeMs - Date.now()));
		}
		return answer;
	};

	function next(pauseMs: number): void {
		timer = setTimeout(() => void announce(), pauseMs).unref();
	}

	async function announce(): Promise<void> {
		try {
			const body = shortened({ ...own, Version: await tool.version(), ...tool.state() });
			const isDue = body !== sent || Date.now() - sentAtMs >= repeatMs;
			if (isDue) {
				sentAtMs = Date.now();
				// The agent needs the time to compare this clock with its own.
				const timed = `${body.slice(0, -1)},"Clock":${Date.now()}}`;
				await requester.call(named({ method: "PUT", path: "/v1/disco/announce", body: timed, timeoutMs }));
				sent = body;
			}
			if (!isOver) next(checkMs);
		} catch (error) {
			// The tool works without the web UI. If the agent refuses, do not ask again; if it is away, wait for its next answer.
			isOver ||= isHttpStatus(error, 403);
			notBeforeMs = Date.now() + retryMs;
			timer = undefined;
		}
	}

	return {
		...requester,
		request: async (options) => noticed(await requester.request(named(options))),
		stream: async (options) => noticed(await requester.stream(named(options))),
		call: async (options) => noticed(await requester.call(named(options))),
		close() {
			isOver = true;
			clearTimeout(timer);
			requester.close();
		},
	};
}

/**
 * Returns an announcement as JSON. If it is too large, it loses the changed lines of files, then the data that the files use and the times of
 * changes, then the instances of routes without problems, and then its last routes.
 */
function shortened(whole: Announcement): string {
	const steps: readonly ((announcement: Announcement) => Announcement)[] = [
		(same) => same,
		(given) => ({ ...given, Files: given.Files.map((file) => ({ ...file, Diff: "" })) }),
		({ Changes: _, ...given }) => ({ ...given, Files: given.Files.map((file) => ({ ...file, Uses: [] })) }),
		({ Routes, ...given }) => ({
			...given,
			...(Routes && { Routes: Routes.map((route) => (route.State === "ok" ? { ...route, Instances: [] } : route)) }),
		}),
	];
	let announcement = whole;
	let excessBytes = 0;
	for (const step of steps) {
		announcement = step(announcement);
		const text = JSON.stringify(announcement);
		excessBytes = Buffer.byteLength(text) - bytesMax;
		if (excessBytes <= 0 || (step === steps.at(-1) && whole.Routes === undefined)) return text;
	}
	const routes = [...(announcement.Routes ?? [])];
	while (excessBytes > 0 && routes.length > 0) excessBytes -= Buffer.byteLength(JSON.stringify(routes.pop()));
	return JSON.stringify({
		...announcement,
		Routes: routes,
		RoutesLeftOut: (whole.Routes?.length ?? 0) - routes.length,
	});
}
