import { tryParseDurationMs } from "../../lib/duration.ts";
import type { HealthCheck } from "../../protocol/api/index.ts";
import type { CheckDefinitionRecord, HealthCheckRecord } from "./records.ts";

/** Converts a check from the health API to the record that templates see. */
export function toCheckRecord(check: HealthCheck): HealthCheckRecord {
	return {
		Node: check.Node,
		CheckID: check.CheckID,
		Name: check.Name,
		Status: check.Status,
		Notes: check.Notes,
		Output: check.Output,
		ServiceID: check.ServiceID,
		ServiceName: check.ServiceName,
		ServiceTags: check.ServiceTags ?? [],
		Type: check.Type,
		Namespace: "",
		Partition: "",
		ExposedPort: check.ExposedPort ?? 0,
		PeerName: "",
		Definition: toDefinitionRecord(check.Definition ?? {}),
		CreateIndex: check.CreateIndex,
		ModifyIndex: check.ModifyIndex,
	};
}

/** Converts a check's definition, and fills in the empty fields that the agent omits. */
function toDefinitionRecord(definition: Readonly<Record<string, unknown>>): CheckDefinitionRecord {
	const text = (name: string) => String(definition[name] ?? "");
	const flag = (name: string) => definition[name] === true;
	const nanoseconds = (name: string) => (tryParseDurationMs(text(name)) ?? 0) * 1e6;
	const [interval, timeout, deregister] = ["Interval", "Timeout", "DeregisterCriticalServiceAfter"].map(nanoseconds);

	return {
		HTTP: text("HTTP"),
		Header: (definition["Header"] as CheckDefinitionRecord["Header"] | null) ?? undefined,
		Method: text("Method"),
		Body: text("Body"),
		TLSServerName: text("TLSServerName"),
		TLSSkipVerify: flag("TLSSkipVerify"),
		TCP: text("TCP"),
		TCPUseTLS: flag("TCPUseTLS"),
		UDP: text("UDP"),
		GRPC: text("GRPC"),
		OSService: text("OSService"),
		GRPCUseTLS: flag("GRPCUseTLS"),
		SessionName: text("SessionName"),
		IntervalDuration: interval ?? 0,
		TimeoutDuration: timeout ?? 0,
		DeregisterCriticalServiceAfterDuration: deregister ?? 0,
		Interval: interval ?? 0,
		Timeout: timeout ?? 0,
		DeregisterCriticalServiceAfter: deregister ?? 0,
	};
}
