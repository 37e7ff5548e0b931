/** Receives a description of each write. */
export type RecordWrite = (event: WriteEvent) => void;

/** A completed write, using the field names of Consul Enterprise's audit log. */
export interface WriteEvent {
	readonly type: "HTTPEvent";
	readonly timestamp: string;
	/** The token's accessor ID; empty if there is no valid token or ACLs are off. */
	readonly auth: { readonly accessor_id: string };
	readonly request: {
		/** The client's `X-Request-Id`. */
		readonly id?: string;
		readonly operation: string;
		readonly endpoint: string;
		readonly remote_addr: string;
		readonly user_agent: string;
		readonly host: string;
	};
	readonly response: { readonly status: string };
	readonly stage: "OperationComplete";
}
