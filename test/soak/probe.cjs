// Loaded into every program of a soak (NODE_OPTIONS=--require). It collects garbage and reports the program's memory
// and open resources to each connection on its socket. A connection can ask for a heap snapshot in a file, or for a
// leak that the soak must then find.
//
// The socket is SOAK_PROBE. With SOAK_PROBE_DIR, the program's children get a probe too, each named after its script.
// Do not run `disco` in such a container, because it would take the socket of the agent.
const { isMainThread } = require("node:worker_threads");
const { SOAK_PROBE: ownPath, SOAK_PROBE_DIR: dir } = process.env;
const path = dir === undefined ? ownPath : `${dir}/${require("node:path").basename(process.argv[1] ?? "", ".js")}.sock`;

const leaked = [];
/** Keeps some memory, a file, ten descriptors, and a process that ends with this one. */
function leak(bytes) {
	leaked.push(new Array(Math.ceil(bytes / 8)).fill(0.5));
	for (let count = 0; count < 10; count++)
		require("node:fs").openSync(`/tmp/leak-${process.pid}-${leaked.length}`, "w");
	require("node:child_process").spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
}

// The variables must stay, because an agent replaces its process to set the heap's options. It keeps its pid.
process.env.SOAK_PROBE_PID ??= String(process.pid);
const isProbed = dir !== undefined || process.env.SOAK_PROBE_PID === String(process.pid);

if (isMainThread && path !== undefined && isProbed) {
	const v8 = require("node:v8");
	v8.setFlagsFromString("--expose-gc");
	const collect = require("node:vm").runInNewContext("gc");
	require("node:fs").rmSync(path, { force: true });
	const server = require("node:net").createServer((socket) => {
		socket.on("error", () => undefined);
		socket.once("data", (bytes) => {
			const { snapshot, leakBytes } = JSON.parse(bytes.toString());
			if (leakBytes !== undefined) leak(leakBytes);
			// The buffers that one collection frees are still counted until the next one.
			collect();
			collect();
			if (snapshot) v8.writeHeapSnapshot(snapshot);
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
