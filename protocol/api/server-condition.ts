/**
 * The gossip tags with which servers announce their condition, so that every agent knows it without a request or
 * additional permissions.
 *
 * - `quota`: the maximum size of the server's state, in bytes.
 * - `state`: the percentage of the quota in use. It is set only once it reaches `stateWarningPercent`.
 * - `fault`: a `ServerFault`.
 * - `disk`: `low` if a deployment may soon not fit. It is not a `fault`, because older agents treat those as failures.
 */
export const conditionTags = {
	quota: "disco_quota",
	state: "disco_state",
	fault: "disco_fault",
	disk: "disco_disk",
} as const;

/**
 * The reason why a server cannot write. `log-failed` means that it has stopped its replicated log after an error.
 * `disk-low` is only an early warning: the server can still write.
 */
export type ServerFault = "disk-full" | "disk-low" | "log-failed" | "etcd-full" | "etcd-unreachable";

/** A warning is reported once the state uses this percentage of its quota. */
export const stateWarningPercent = 70;

/** A disk with less free space than this counts as nearly full. */
export const freeBytesMin = 256 * 1024 * 1024;

/** A warning is reported below this much free space, which still has room for a typical image. */
export const freeBytesWarning = 2 * 1024 ** 3;
