import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { errorMessage } from "../../lib/errors.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { nodeFiles } from "../files.ts";
import { containerId, HolderHistory } from "./history.ts";
import { nodeLineSockets } from "./line-sockets.ts";
import { type Container, Turns } from "./turns.ts";

/** Returns a volume with real locks and sockets, whose containers only record what they would do. */
function volume() {
	const dir = mkdtempSync(join(tmpdir(), "disco-turns-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const events: string[] = [];

	function start(id: string, changes: Partial<Container> = {}) {
		const stop = new AbortController();
		const haproxies = {
			isListening: false,
			async stopListening() {
				if (haproxies.isListening) events.push(`${id} closes`);
				haproxies.isListening = false;
			},
		};

		const serve: Container["serve"] = async (turn) => {
			const stopped = once(turn.stop, "abort");
			events.push(`${id} listens`);
			await turn.onListening();
			await stopped;
			haproxies.isListening = true;
			events.push(`${id} stops for ${turn.stop.reason}`);
		};

		const check = async () => void events.push(`${id} checks`);
		const system = { clock: nodeClock, files: nodeFiles, sockets: nodeLineSockets };
		const parts = { id, network: "host", dir, haproxies, serve, check, ...system, log: () => {} };
		const ended = new Turns({ ...parts, stop: stop.signal, ...changes }).run().catch(errorMessage);

		onTestFinished(async () => {
			stop.abort();
			await ended;
		});

		return ended;
	}

	const reached = (event: string) => expect.poll(() => events.at(-1), { timeout: 30_000 }).toBe(event);
	return { dir, events, start, reached };
}

// The turns need `flock`.
const testOnLinux = test.runIf(process.platform === "linux");

testOnLinux(
	"only a container that passes its checks takes over, and the old listeners close last",
	async () => {
		const { events, start, reached } = volume();
		void start("old");
		await reached("old listens");
		expect(await start("wrong", { check: () => Promise.reject(new Error("no such option")) })).toContain(
			"no such option",
		);
		expect(await start("bridged", { network: "own" })).toContain("both containers need --network host");
		void start("new");
		await reached("old closes");
		expect(events).toEqual(["old listens", "new checks", "old stops for handover", "new listens", "old closes"]);
	},
	60_000,
);

test("a container stays the older one after it has served again", async () => {
	const { dir } = volume();
	const [first, second] = [new HolderHistory(nodeFiles, dir, "first"), new HolderHistory(nodeFiles, dir, "second")];
	for (const history of [first, second, first]) await history.recordHolder();
	expect([first.isNewerThan("second"), second.isNewerThan("first")]).toEqual([false, true]);
	expect([first.isReplaced, second.isReplaced]).toEqual([false, true]);
});

test.each(["/var/lib/docker/containers/ID/hostname", "/containers/overlay-containers/ID/userdata/hostname"])(
	"finds the container's ID in %s",
	(path) => {
		const mounts = `1 0 8:1 /volumes/${"f".repeat(64)}/_data /data rw\n2 0 8:1 ${path} /etc/hostname rw\n`;
		expect(containerId(mounts.replace("ID", "0123456789abcdef".repeat(4)))).toBe("0123456789ab");
	},
);
