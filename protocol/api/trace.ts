/** The steps that a change goes through, in order. `TraceStep.Name` explains each one. */
export type TraceStepName = "event" | "register" | "raft" | "watch" | "render" | "command" | "runtime";

/**
 * The steps that one of disco's tools (such as the registrator or disco-template) took for a service change. The tool
 * includes them in the announcement that it sends to its agent, with times from its own clock.
 */
export interface ToolChange {
	readonly Service: string;
	/** ID of the instance that the tool registered; empty if the tool watches the service. */
	readonly Instance: string;
	/** The file or backend that the tool updated; empty if it registered the instance. */
	readonly Target: string;
	/**
	 * The tool handled the changes whose log index is greater than `Since` and at most `Index`. Both are 0 if the tool
	 * itself registered the instance. They are equal if a file has stayed the same with the data of `Index`.
	 */
	readonly Since: number;
	readonly Index: number;
	readonly Steps: readonly {
		readonly Name: TraceStepName;
		/** Microseconds since the Unix epoch. */
		readonly StartUs: number;
		readonly EndUs: number;
	}[];
}

/** A step of a trace, with the program that performed it. */
export interface TraceStep {
	/**
	 * - `event`: the registrator inspected a container.
	 * - `register`: the registrator registered the service.
	 * - `raft`: the servers stored the change.
	 * - `watch`: the change reached a program.
	 * - `render`: the program wrote its files.
	 * - `command`: the program's command finished.
	 * - `runtime`: HAProxy's server list was updated.
	 */
	readonly Name: TraceStepName;
	readonly Program: string;
	readonly Host: string;
	/** The node whose agent the program uses. */
	readonly Node: string;
	/** The file or backend; empty if there is none. */
	readonly Target: string;
	/** Time from the beginning of the first step, by the leader's clock. */
	readonly StartMs: number;
	readonly DurationMs: number;
}

/** The path of one service change through the system: an element of `/v1/disco/traces`. */
export interface Trace {
	/** The log index of the change, which identifies it. Clients see it as `ModifyIndex` and `X-Consul-Index`. */
	readonly Index: number;
	/** The ID of its OpenTelemetry trace. */
	readonly ID: string;
	/** Time of the first step, in RFC 3339 format. */
	readonly Time: string;
	readonly Kind: "service" | "check";
	readonly Service: string;
	readonly Instance: string;
	readonly Node: string;
	/** Name of the check; empty if the instance itself changed. */
	readonly Check: string;
	/** The value before the change, as in `/v1/disco/timeline`. Absent if the instance is new. */
	readonly Before?: string;
	/** The value after the change. Absent if the instance was removed. */
	readonly After?: string;
	/** Time from the start of the first step to the end of the last. */
	readonly TotalMs: number;
	readonly Steps: readonly TraceStep[];
}
