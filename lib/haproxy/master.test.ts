import { expect, it } from "vitest";
import { FakeClock } from "../env/testing/index.ts";
import { HaproxyClient } from "./client.ts";
import { HaproxyMaster, parseMasterStatus } from "./master.ts";

const { signal } = new AbortController();

const processes = (reloads: number, failed = 0, pid = 10) =>
	`#<PID> <type> <reloads>\n${pid} master ${reloads} [failed: ${failed}]   0d00h02m07s   3.2.26-1\n# workers\n`;
const worker = "11 worker 0 0d00h00m00s\n";
const loaded = (reloads: number, pid?: number) =>
	`${processes(reloads, 0, pid)}${worker}\n[NOTICE] : Loading success.\n\n`;

/** Returns the outcome of `use` after two simulated minutes, against a master that replies with `reply`. */
async function withMaster<Result>(reply: (request: string) => string, use: (master: HaproxyMaster) => Promise<Result>) {
	const clock = new FakeClock();
	const client = new HaproxyClient(clock, (_address, request, { onEnd }) => {
		const timer = clock.after(500, () => onEnd(reply(request)));
		return () => timer.cancel();
	});
	const [result] = await Promise.all([use(new HaproxyMaster(client, "master.sock")), clock.advanceAsync(120_000)]);
	return result;
}

it.each(["Success=0\n--\nAnother reload is still in progress.\n\n", ""])("repeats a reload after %j", async (first) => {
	const replies = [first, "Success=1\n--\n\n"];
	const reply = (request: string) => (request.startsWith("reload") ? (replies.shift() ?? "") : loaded(0));

	await withMaster(reply, (master) => master.reload(signal));
	expect(replies).toEqual([]);
});

it("does not reload twice if only the reply was lost", async () => {
	let reloads = 0;
	const reply = (request: string) => {
		if (!request.startsWith("reload")) return loaded(reloads);
		reloads++;
		return "";
	};

	await withMaster(reply, (master) => master.reload(signal));
	expect(reloads).toBe(1);
});

it.each([
	["is silent", () => ""],
	["never reloads", () => loaded(0)],
])("gives up a master that %s", async (_, reply) => {
	await expect(withMaster(reply, (master) => master.reload(signal))).rejects.toMatchObject({ code: "HAPROXY_TIMEOUT" });
});

it("does not take the success of the previous master for that of a new one", async () => {
	const replies = [loaded(3, 9), loaded(0, 10)];
	const started = (master: HaproxyMaster) => master.settled({ timeoutMs: 9_000, signal, pid: 10 });

	expect(await withMaster(() => replies.shift() ?? "", started)).toMatchObject({ pid: 10 });
});

it("does not know the streams of a silent worker", async () => {
	const reply = (request: string) => (request.startsWith("@") ? "" : loaded(0));

	await expect(withMaster(reply, (master) => master.countOpenStreams())).rejects.toMatchObject({ retryable: true });
});

it.each([
	["1162            master          5 [failed: 2]   0d00h02m07s     2.6.12\n", 5, "failed"],
	["1162            master          0               5               0d00h02m07s     2.4.0\n", 5, "succeeded"],
	[processes(0), 0, "running"],
	[`${processes(1)}${worker}# old workers\n${worker}\n[NOTICE] : Initializing new worker\n`, 1, "running"],
	[loaded(1), 1, "succeeded"],
	[`${processes(1, 1)}# old workers\n${worker}\n[WARNING] : Failed to load worker (12)\n`, 1, "failed"],
	// HAProxy 3.2 does not count a file whose global section is invalid.
	[`${processes(2, 0)}# old workers\n${worker}\n`, 2, "failed"],
])("reads the status in %j", (reply, reloads, load) => {
	expect(parseMasterStatus(reply)).toMatchObject({ reloads, load });
});
