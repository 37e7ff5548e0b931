/**
 * The gossip tags with which servers announce their condition, so that every agent knows it without a request or
 * additional permissions. `quota` is the server's quota in bytes. `state` is the percentage of the quota in use, and is
 * set once it reaches `stateWarningPercent`. `fault` is a `ServerFault`.
 */
export const conditionTags = { quota: "disco_quota", state: "disco_state", fault: "disco_fault" } as const;

/** The reason why a server cannot write. `disk-low` is only an early warning: the server can still write. */
export type ServerFault = "disk-full" | "disk-low" | "log-failed" | "etcd-full" | "etcd-unreachable";

export const stateWarningPercent = 70;

/** A disk with less free space than this counts as nearly full. */
export const freeBytesMin = 256 * 1024 * 1024;
