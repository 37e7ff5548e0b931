/** Turns flags, configuration files and environment variables into one frozen `RuntimeConfig`. */

export { withSource } from "./commands.ts";
export { type CommandLine, commandNames, helpText, optionSpecs, parseCommandLine } from "./flags.ts";
export { defaultHaproxyConfig } from "./haproxy.ts";
export { loadConfig, loadConfigText } from "./load.ts";
export type {
	ActionsConfig,
	ConsulConfig,
	ExecConfig,
	GroupConfig,
	HaproxyBackendConfig,
	HaproxyConfig,
	LimitsConfig,
	LogFileConfig,
	RuntimeConfig,
	SocketAddress,
	TemplateConfig,
	WaitConfig,
} from "./types.ts";
export { parseListenAddress } from "./values.ts";
