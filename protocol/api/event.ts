/** A user event. `Payload` is base64, or null if empty. */
export interface UserEvent {
	readonly ID: string;
	readonly Name: string;
	readonly Payload: string | null;
	/** The filters are regular expressions. An empty filter matches everything. */
	readonly NodeFilter: string;
	readonly ServiceFilter: string;
	readonly TagFilter: string;
	readonly Version: number;
	/** The event's Lamport timestamp, a logical clock that orders events. It is 0 in the response to `fire`. */
	readonly LTime: number;
}
