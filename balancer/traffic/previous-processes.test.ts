import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { nodeClock } from "../../lib/node/index.ts";
import { openInPreviousProcesses } from "./previous-processes.ts";

it("does not take a master without a socket for one without open requests", async () => {
	const socket = join(tmpdir(), `${randomUUID()}.sock`);

	await expect(openInPreviousProcesses(socket, nodeClock)).rejects.toMatchObject({ code: "TRAFFIC_UNKNOWN" });
});
