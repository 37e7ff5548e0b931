import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { Server } from "./server.ts";
import { parseServerOptions } from "./server-options.ts";
import { createTarget } from "./target.ts";
import type { BackendGoal } from "./target-backend.ts";

/**
 * HAProxy versions that cannot be installed here are simulated with the replies in `replies/VERSION.json`. To record a
 * version, run this file with DISCO_HAPROXY_RECORD=/path/to/haproxy. It sends the same commands to the real program and
 * saves the replies.
 */
interface Exchange {
	readonly command: string;
	readonly reply: string;
}

const dir = join(import.meta.dirname, "replies");
const recorded = process.env["DISCO_HAPROXY_RECORD"];

const config = (socket: string) => `global
	stats socket ${socket} mode 600 level admin
defaults
	mode http
	timeout connect 1s
	timeout client 1s
	timeout server 1s
backend rr
	balance roundrobin
	server a 127.0.0.1:9001 weight 1 check
	server old 127.0.0.1:9002 weight 1 check
backend src
	balance source
	server s1 127.0.0.1:9001 weight 0
	server s2 127.0.0.1:9002 weight 1
	server old 127.0.0.1:9003 weight 1
`;

const server = (name: string, port: number, more: Partial<Server> = {}): Server => ({
	...{ name, address: "127.0.0.1", port, weight: 1, state: "ready" },
	...more,
});
const options = parseServerOptions("check inter 1h agent-check agent-port 9 agent-inter 1h agent-send 'a b'");
const plain = parseServerOptions("");

/**
 * Sends the commands that the driver sends to HAProxy in its first minutes, and returns how the driver interprets the
 * replies.
 */
async function conversation(send: (command: string) => Promise<string>) {
	const clock = new FakeClock();
	const exchanges: Exchange[] = [];
	const told: string[] = [];
	let open = 0;
	const goals = new Map<string, BackendGoal>();

	const want = (rr: readonly Server[], src: readonly Server[], generation: number) => {
		goals.set("rr", { servers: rr, mayAdd: true, options, generation });
		goals.set("src", { servers: src, mayAdd: false, options: plain, generation });
	};

	want(
		[server("a", 9004, { weight: 7 }), server("b", 9005)],
		[server("s1", 9001), server("s2", 9002, { state: "drain" })],
		1,
	);

	const target = createTarget({
		...{ socket: "s", clock, log: silentLogger, pollMs: 1_000, canReload: true, goals: () => goals },
		removalDelayMs: 0,
		async ask(command) {
			open++;
			try {
				const reply = await send(command);
				exchanges.push({ command, reply });
				return reply;
			} finally {
				open--;
			}
		},
		onProcess: (_info, { addsServers }) => told.push(addsServers ? "adds servers" : "has slots"),
		onApplied: (backend, generation) => told.push(`${backend} is at ${generation}`),
		onAddRefused: (backend) => told.push(`${backend} refuses servers`),
		onFailed: () => {},
		onPass: (lacking) => lacking.length > 0 && told.push(`lacks ${lacking.join()}`),
	});

	const idle = async () => {
		for (let quiet = 0; quiet < 20; quiet++) {
			await new Promise((resolve) => setImmediate(resolve));
			if (open > 0) quiet = 0;
		}
	};

	target.start();
	await idle();
	want([server("a", 9004, { weight: 7 })], [server("s1", 9001, { state: "maint" }), server("s2", 9002)], 2);
	for (const backend of goals.keys()) target.wake(backend);
	await idle();
	clock.advance(1_000);
	await idle();

	const { error } = target.status();
	await target.close();
	return { exchanges, told, error };
}

// Recording runs only on request.
if (recorded !== undefined) {
	it("records the conversation with a real HAProxy", async () => {
		const place = mkdtempSync(join(tmpdir(), "haproxy-record-"));
		const socket = join(place, "s");
		writeFileSync(join(place, "haproxy.cfg"), config(socket));

		const program = spawn(recorded, ["-db", "-f", join(place, "haproxy.cfg")], { stdio: "inherit" });
		try {
			while (!existsSync(socket)) await new Promise((resolve) => setTimeout(resolve, 20));
			const { exchanges } = await conversation(async (command) => {
				const reply = await nodeHaproxyClient.ask({ path: socket }, command, 60_000);
				if (command !== "show info") return reply;
				// Keep only the lines that we read. The uptime is fixed, because this conversation uses a simulated clock.
				return reply
					.replace(/^(?!Name|Version|Pid|Uptime_sec|Stopping).+\n/gm, "")
					.replace(/^Uptime_sec: .*/m, "Uptime_sec: 10");
			});
			const version = /^Version: (\d+\.\d+\.\d+)/m.exec(exchanges[0]?.reply ?? "")?.[1] ?? "";
			mkdirSync(dir, { recursive: true });
			writeFileSync(join(dir, `${version}.json`), `${JSON.stringify(exchanges, null, "\t")}\n`);
		} finally {
			program.kill("SIGKILL");
			rmSync(place, { recursive: true });
		}
	});
}

describe.each(readdirSync(dir).map((name) => name.replace(".json", "")))(
	"HAProxy %s, from its recorded replies",
	(version) => {
		const exchanges: readonly Exchange[] = JSON.parse(readFileSync(join(dir, `${version}.json`), "utf8"));
		const left = [...exchanges];
		const place = mkdtempSync(join(tmpdir(), "haproxy-replay-"));
		const socket = join(place, "s");
		const replay = createServer((connection) => {
			connection.on("error", () => undefined);
			connection.once("data", (data) => {
				const next = left.shift();
				const isExpected = data.toString() === `${next?.command}\n`;
				connection.end(isExpected ? (next?.reply ?? "") : `recorded is ${JSON.stringify(next?.command)}\n\n`);
			});
		});
		beforeAll(() => new Promise<void>((resolve) => replay.listen(socket, resolve)));
		afterAll(() => {
			replay.close();
			rmSync(place, { recursive: true, force: true });
		});

		it("gets the same commands, and a refused one does not stop the others", async () => {
			const {
				told,
				error,
				exchanges: now,
			} = await conversation((command) => nodeHaproxyClient.ask({ path: socket }, command, 5_000));
			expect(now).toEqual(exchanges);
			expect(error).toBeUndefined();

			const adds = !version.startsWith("2.4.");
			expect(told).toEqual(
				adds
					? ["adds servers", "rr is at 1", "lacks src/s1 weight 1", "rr is at 2", "src is at 2"]
					: ["has slots", "lacks rr/b,src/s1 weight 1", "rr is at 2", "src is at 2"],
			);

			const commands = now.map(({ command }) => command);
			expect(commands).toContain("set server src/s2 state ready");
			expect(commands).toContain("set server src/old state maint");

			if (adds) expect(commands).toContain("enable agent rr/b");
		});
	},
);
