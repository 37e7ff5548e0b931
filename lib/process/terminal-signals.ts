import { spawn } from "node:child_process";
import { closeSync, constants, openSync } from "node:fs";
import { constants as os } from "node:os";

/**
 * Distinguishes Ctrl-C and Ctrl-\, which the terminal sends to our whole process group, from a `kill` that only we receive. Node does not report
 * the sender of a signal, so an idle shell in our group serves as a witness. It ends with this process, which holds its input open.
 */
let askWitness: (() => Promise<number | null>) | undefined;

const witnessScript = `trap 'exit ${os.signals.SIGINT}' INT; trap 'exit ${os.signals.SIGQUIT}' QUIT; read -r line; exit 0`;

/** Starts to watch for signals of the terminal, if this process has one. */
export function watchTerminal(): void {
	if (askWitness !== undefined || !hasTerminal()) return;

	const shell = spawn("/bin/sh", ["-c", witnessScript], { env: {}, stdio: ["pipe", "ignore", "ignore"] });
	// Without a shell, every signal counts as one that only we have received.
	const exitCode = new Promise<number | null>((resolve) =>
		shell.once("exit", resolve).on("error", () => resolve(null)),
	);

	askWitness = () => {
		shell.stdin.destroy();
		return exitCode;
	};
}

/** Returns whether the terminal has sent this signal since the last call. */
export async function wasSentByTerminal(signal: NodeJS.Signals): Promise<boolean> {
	const exitCode = askWitness?.();
	if (exitCode === undefined) return false;

	askWitness = undefined;
	watchTerminal();
	return (await exitCode) === os.signals[signal];
}

function hasTerminal(): boolean {
	try {
		closeSync(openSync("/dev/tty", constants.O_RDONLY | constants.O_NONBLOCK));
		return true;
	} catch {
		return false;
	}
}
