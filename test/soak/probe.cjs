// Loaded into every program of the soak (NODE_OPTIONS=--require). It collects garbage and reports the program's memory
// and open resources to each connection on the socket SOAK_PROBE, or writes a heap snapshot into the file that the
// connection names.
const { isMainThread } = require("node:worker_threads");
const path = process.env.SOAK_PROBE;
if (isMainThread && path !== undefined) {
	// Programs that this one starts do not get the probe.
	delete process.env.SOAK_PROBE;
	delete process.env.NODE_OPTIONS;
	const v8 = require("node:v8");
	v8.setFlagsFromString("--expose-gc");
	const collect = require("node:vm").runInNewContext("gc");
	require("node:fs").rmSync(path, { force: true });
	const server = require("node:net").createServer((socket) => {
		socket.on("error", () => undefined);
		socket.once("data", (bytes) => {
			const file = bytes.toString().trim();
			collect();
			if (file !== "") v8.writeHeapSnapshot(file);
			const { heapUsed, external } = process.memoryUsage();
			// Compiled code grows for a long time, and then shrinks again.
			const { code_and_metadata_size: code, bytecode_and_metadata_size: bytecode } = v8.getHeapCodeStatistics();
			const resources = {};
			for (const name of process.getActiveResourcesInfo()) resources[name] = (resources[name] ?? 0) + 1;
			socket.end(JSON.stringify({ dataBytes: heapUsed + external - code - bytecode, resources }));
		});
	});
	server.listen(path);
	server.unref();
}
