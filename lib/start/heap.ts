/**
 * Chooses the heap size of an agent. V8 reads the limit only when the process starts, so changing it requires a
 * restart.
 */

const mebibyte = 1024 ** 2;
const heapOptionPattern = /--max[-_]old[-_]space[-_]size=(\d+)/g;

/** Replaces this process with another program, keeping the process ID. Available in Node 22.15 and later. */
type Execve = (file: string, args: readonly string[], env: NodeJS.ProcessEnv) => never;

export interface Memory {
	/** The memory of the container, or of the machine if that is less. */
	readonly totalBytes: number;
	/** The limit for long-lived objects in the heap. */
	readonly heapBytes: number;
}

/** Returns the memory that this process may use. */
export function readMemoryLimits(): Memory {
	const machineBytes = process.getBuiltinModule("node:os").totalmem();
	const totalBytes = Math.min(machineBytes, process.constrainedMemory() || machineBytes);
	const limitBytes = process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit;
	// V8's limit includes the young generation (the space for short-lived objects), so subtract that. It has 48 MiB in
	// large heaps.
	const heapBytes = configuredHeapBytes() ?? limitBytes - Math.min(48 * mebibyte, limitBytes / 8);
	return { totalBytes, heapBytes: Math.min(heapBytes, limitBytes) };
}

/** Returns the heap limit that is set in Node's options. If there are several, the last one wins. */
function configuredHeapBytes(): number | undefined {
	const options = [process.env["NODE_OPTIONS"] ?? "", ...process.execArgv].join(" ");
	return Number([...options.matchAll(heapOptionPattern)].at(-1)?.[1]) * mebibyte || undefined;
}

/**
 * Returns the heap size in MiB that an agent should have, which is half of the memory, or undefined if it already has
 * about that much. Node's default limit is capped at 2 or 4 GiB, which wastes the memory of larger machines.
 */
export function largerHeap({ totalBytes, heapBytes }: Memory): number | undefined {
	const targetBytes = totalBytes / 2;
	return targetBytes > 1.25 * heapBytes ? Math.floor(targetBytes / mebibyte) : undefined;
}

/** Returns whether a `disco` command line may run a server with persistent data. */
export function mayRunServer(args: readonly string[]): boolean {
	const [command, subcommand = ""] = args;
	if (command === "cluster") return ["init", "join", "recover"].includes(subcommand);
	return command === "agent" && !args.some((each) => /^--?dev$/.test(each));
}

/**
 * Restarts this program with half of the memory as its heap, unless the user has chosen a size. Returns only if a
 * restart is unnecessary or impossible. The limit on the size of the server's state is then derived from the current
 * heap size.
 */
export function sizeHeap(): void {
	if (configuredHeapBytes() !== undefined) {
		// V8 uses the stored compiled functions only if all flags have their default values, so reset this flag. The heap
		// has already been sized, so it keeps its size.
		process.getBuiltinModule("node:v8").setFlagsFromString("--max-old-space-size=0");
		return;
	}

	const { execve } = process as { readonly execve?: Execve };
	// The restarted program inherits only the standard streams. So do not restart if we need other descriptors, such as
	// an IPC channel or an argument like /dev/fd/63.
	const needsOtherDescriptors =
		process.connected === true || process.argv.some((each) => /\/(?:dev|self)\/fd\//.test(each));
	if (execve === undefined || needsOtherDescriptors || process.platform === "win32") return;

	const size = largerHeap(readMemoryLimits());
	if (size === undefined) return;
	const args = [process.execPath, ...process.execArgv, `--max-old-space-size=${size}`, ...process.argv.slice(1)];
	execve(process.execPath, args, process.env);
}
