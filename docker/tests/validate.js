// Prints the AWS validator's diagnostics. Usage: node validate.js VALIDATOR_DIR RULES TEMPLATE...
const [folder, rules, ...templates] = process.argv.slice(2)
const { CompositeEngine, TemplateFile, RuleFile } = require(folder + '/node_modules/@aws/cloudformation-validate')
const engine = new CompositeEngine({ guardRules: [new RuleFile(rules)] })
for (const template of templates) {
  for (const found of engine.validateTemplate(new TemplateFile(template), { severityLevel: 'WARN', strict: true })
    .diagnostics) {
    console.log(template, found.ruleId, found.entity?.logicalId, found.propertyPath, found.message)
  }
}
