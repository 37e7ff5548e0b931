import type { Decoder } from "../../lib/json/index.ts";
import { u64 } from "../../lib/msgpack/index.ts";
import type { AutopilotContent, AutopilotRecord } from "../state/index.ts";
import { durationText } from "./durations.ts";
import { defineFields, field } from "./fields.ts";
import { boolean, indexFields, integer, text } from "./forms.ts";
import { recordDecoder, withZeroDefaults } from "./input.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";
import { recordContent } from "./new-record.ts";

/** An integer that is encoded as an unsigned 64-bit number in messages between agents. */
const unsignedInteger = { ...integer, msgpack: u64 };

const autopilotFields = defineFields<AutopilotRecord>()({
	cleanupDeadServers: field("CleanupDeadServers", boolean),
	lastContactThresholdMs: field("LastContactThreshold", durationText),
	maxTrailingLogs: field("MaxTrailingLogs", unsignedInteger),
	minQuorum: field("MinQuorum", unsignedInteger),
	serverStabilizationTimeMs: field("ServerStabilizationTime", durationText),
	redundancyZoneTag: field("RedundancyZoneTag", text),
	disableUpgradeMigration: field("DisableUpgradeMigration", boolean),
	upgradeVersionTag: field("UpgradeVersionTag", text),
	...indexFields,
});

export const autopilotJson = recordJson<AutopilotRecord>(autopilotFields);
export const autopilotMsgpack = recordMsgpack<AutopilotRecord>(autopilotFields);

/** Decodes the autopilot settings. Fields that the request omits get their zero value. */
export const autopilotInput: Decoder<AutopilotContent> = withZeroDefaults(
	recordDecoder(autopilotFields),
	recordContent(autopilotMsgpack.zero),
);
