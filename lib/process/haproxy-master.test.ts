import { once } from "node:events";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { nodeClock } from "../node/index.ts";
import { openStreams, reloadCounts, reloadMaster } from "./haproxy-master.ts";

it("repeats a reload that a starting master declines", async () => {
	const answers = ["Success=0\n--\nAnother reload is still in progress.\n\n", "Success=1\n"];
	const answerTo = (command: string) =>
		command.startsWith("reload") ? answers.shift() : `1 master ${answers.length === 0 ? 1 : 0} [failed: 0]\n`;
	const master = createServer((socket) => socket.once("data", (data) => socket.end(answerTo(String(data)) ?? "")));
	const path = join(tmpdir(), `disco-master-${process.pid}.sock`);
	await once(master.listen(path), "listening");
	onTestFinished(() => void master.close());
	await reloadMaster(path, nodeClock, new AbortController().signal);
	expect(answers).toEqual([]);
});

it("does not know the streams of a silent master", async () => {
	expect(await openStreams(join(tmpdir(), `disco-no-master-${process.pid}.sock`))).toBeUndefined();
});

it.each([
	["1162            master          5 [failed: 2]   0d00h02m07s     2.6.12", { reloads: 5, failed: 2 }],
	["1162            master          0               5               0d00h02m07s     2.4.0", { reloads: 5, failed: 0 }],
	["", undefined],
])("reads the counts of %j", (line, counts) => {
	expect(reloadCounts(`#<PID> <type> <reloads>\n${line}\n# workers\n1271 worker 0 0d00h00m00s\n`)).toEqual(counts);
});
