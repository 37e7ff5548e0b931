/** The result of a query to the agent's DNS server. Consul has no equivalent. */
export interface DnsAnswer {
	/** The full name, including the domain. */
	readonly Name: string;
	readonly Type: DnsQuestionType;
	readonly Code: "NOERROR" | "NXDOMAIN" | "SERVFAIL";
	readonly Answers: readonly DnsAnswerRecord[];
	readonly Additional: readonly DnsAnswerRecord[];
	/** The maximum number of answers that a client without EDNS receives over UDP. */
	readonly UDPAnswerLimit: number;
}

export interface DnsAnswerRecord {
	readonly Name: string;
	/** How many seconds clients may cache the record. */
	readonly TTL: number;
	readonly Type: string;
	/** The record's data in zone file format, such as `1 1 8080 web.service.consul.`. */
	readonly Data: string;
}

export type DnsQuestionType = "A" | "AAAA" | "ANY" | "SRV" | "TXT";
