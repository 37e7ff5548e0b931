/**
 * The tags with which servers announce their condition in gossip, so that every agent knows it without asking them, and without further rights.
 * `quota` has the server's own quota in bytes, `state` the used part in percent from `stateWarningPercent` on, and `fault` a `ServerFault`.
 */
export const conditionTags = { quota: "disco_quota", state: "disco_state", fault: "disco_fault" } as const;

/** The reason why a server cannot write. With `disk-low`, it still can. */
export type ServerFault = "disk-full" | "disk-low" | "log-failed" | "etcd-full" | "etcd-unreachable";

export const stateWarningPercent = 70;

/** A disk with less free space counts as nearly full. */
export const freeBytesMin = 256 * 1024 * 1024;
