import { commandGroup } from "../command.ts";

export const acl = commandGroup("Manage access control: tokens, policies and roles.", {
	"auth-method": {
		summary: "Let programs log in with credentials of another system",
		load: async () => (await import("./acl/auth-method.ts")).authMethod,
	},
	"binding-rule": {
		summary: "Grant permissions to programs that log in",
		load: async () => (await import("./acl/binding-rule.ts")).bindingRule,
	},
	bootstrap: {
		summary: "Create the first token",
		load: async () => (await import("./acl/bootstrap.ts")).bootstrap,
	},
	explain: {
		summary: "Show which rule decides, and what would allow a request",
		load: async () => (await import("./acl/explain.ts")).aclExplain,
	},
	policy: { summary: "Manage sets of rules", load: async () => (await import("./acl/policy.ts")).policy },
	role: {
		summary: "Manage sets of permissions that several tokens share",
		load: async () => (await import("./acl/role.ts")).role,
	},
	"set-agent-token": {
		summary: "Set a token that the agent uses itself",
		load: async () => (await import("./acl/set-agent-token.ts")).setAgentToken,
	},
	suggest: {
		summary: "Print policies for what tokens do without a rule",
		load: async () => (await import("./acl/suggest.ts")).aclSuggest,
	},
	"templated-policy": {
		summary: "Show the policies that are built in",
		load: async () => (await import("./acl/templated-policy.ts")).templatedPolicy,
	},
	token: {
		summary: "Manage the tokens that programs send",
		load: async () => (await import("./acl/token.ts")).token,
	},
});
