/** Sizes the heap of an agent. V8 reads its limit only when the process starts. */

const mebibyte = 1024 ** 2;
const heapOption = /--max[-_]old[-_]space[-_]size=(\d+)/g;

/** Exists in Node 22.15 and later. Replaces this process with another program, which keeps the process ID. */
type Execve = (file: string, args: readonly string[], env: NodeJS.ProcessEnv) => never;

export interface Memory {
	/** The memory of the container, or of the machine if that is less. */
	readonly totalBytes: number;
	/** The limit for long-lived objects in the heap. */
	readonly heapBytes: number;
}

/** Returns the memory that this process may use. */
export function ownMemory(): Memory {
	const machineBytes = process.getBuiltinModule("node:os").totalmem();
	const totalBytes = Math.min(machineBytes, process.constrainedMemory() || machineBytes);
	const limitBytes = process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit;
	// V8's limit includes the young generation, which has 48 MiB in large heaps.
	const heapBytes = givenHeapBytes() ?? limitBytes - Math.min(48 * mebibyte, limitBytes / 8);
	return { totalBytes, heapBytes: Math.min(heapBytes, limitBytes) };
}

/** Returns the limit in Node's options, of which the last one counts. */
function givenHeapBytes(): number | undefined {
	const options = [process.env["NODE_OPTIONS"] ?? "", ...process.execArgv].join(" ");
	return Number([...options.matchAll(heapOption)].at(-1)?.[1]) * mebibyte || undefined;
}

/** Returns the heap in MiB that an agent should get, or undefined if it has about that much. Node's own limit ends at 2 or 4 GiB. */
export function largerHeap({ totalBytes, heapBytes }: Memory): number | undefined {
	const wantedBytes = totalBytes / 2;
	return wantedBytes > 1.25 * heapBytes ? Math.floor(wantedBytes / mebibyte) : undefined;
}

/** Returns whether a command line of `disco` may run a server with stored data. */
export function mayRunServer(args: readonly string[]): boolean {
	const [command, subcommand = ""] = args;
	if (command === "cluster") return ["init", "join", "recover"].includes(subcommand);
	return command === "agent" && !args.some((each) => /^--?dev$/.test(each));
}

/**
 * Starts this program again with half of the memory as its heap, unless the user has chosen a size. Returns if that is not needed or not
 * possible; the quota of the state then follows Node's own limit.
 */
export function sizeHeap(): void {
	if (givenHeapBytes() !== undefined) {
		// The heap keeps its size. V8 uses the stored compiled functions only if all flags have their defaults.
		process.getBuiltinModule("node:v8").setFlagsFromString("--max-old-space-size=0");
		return;
	}
	const { execve } = process as { readonly execve?: Execve };
	// The new program inherits only the standard streams.
	const hasDescriptors = process.connected === true || process.argv.some((each) => /\/(?:dev|self)\/fd\//.test(each));
	if (execve === undefined || hasDescriptors || process.platform === "win32") return;
	const size = largerHeap(ownMemory());
	if (size === undefined) return;
	const args = [process.execPath, ...process.execArgv, `--max-old-space-size=${size}`, ...process.argv.slice(1)];
	execve(process.execPath, args, process.env);
}
