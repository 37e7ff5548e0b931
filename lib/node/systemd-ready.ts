import { execFile } from "node:child_process";

/** Timeout for `systemd-notify`. */
const timeoutMs = 5_000;

/**
 * Notifies systemd that the program is ready (`Type=notify` with `NotifyAccess=all`), if systemd started it. Node
 * cannot write to systemd's Unix datagram socket, so this runs `systemd-notify`, and calls `onError` if that fails.
 */
export function notifySystemdReady(
	env: Readonly<Record<string, string | undefined>>,
	onError: (error: Error) => void,
): void {
	if ((env["NOTIFY_SOCKET"] ?? "") === "") return;
	execFile("systemd-notify", ["--ready", `--pid=${process.pid}`], { env, timeout: timeoutMs }, (error) => {
		if (error !== null) onError(error);
	});
}
