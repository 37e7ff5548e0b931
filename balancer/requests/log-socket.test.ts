import { EventEmitter, once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { LogSocket } from "./log-socket.ts";

it.each(["old", "new"] as const)("the %s balancer gets the lines after the other one has ended", async (survivor) => {
	const dir = mkdtempSync(join(tmpdir(), "disco-log-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const [path, events] = [join(dir, "requests.sock"), new EventEmitter()];

	const open = async (id: string) => {
		const socket = new LogSocket({
			path,
			id,
			clock: nodeClock,
			log: silentLogger,
			onLine: (line) => events.emit(id, line),
			onMissed: () => events.emit("error"),
		});
		onTestFinished(() => socket.close());
		await socket.ensureListening();
		return socket;
	};

	const sockets = { old: await open("old"), new: await open("new") };
	sockets[survivor === "old" ? "new" : "old"].close();
	if (survivor === "old") await sockets.old.ensureListening();
	connect(path).end("line\n");
	expect(await once(events, survivor)).toEqual(["line"]);
});
