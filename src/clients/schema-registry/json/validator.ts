import { _, Ajv, type AnySchema, type CodeKeywordDefinition, type Options } from 'ajv';
import { Ajv2019 } from 'ajv/dist/2019.js';
import { Ajv2020 } from 'ajv/dist/2020.js';
import draft04 from 'ajv-draft-04';
import { RE2JS } from 're2js';
import { parseJson } from '../../../base/json.ts';
import { isObject } from '../common/definitions.ts';
import { Budget, type Source } from '../common/format.ts';

/** Uses RE2, because JavaScript's regular expression engine takes exponential time for some patterns. */
function linearPattern(pattern: string) {
  const compiled = RE2JS.compile(RE2JS.translateRegExp(pattern));
  // Ajv caches patterns by their `toString()`.
  return { test: (text: string) => compiled.matcher(text).find(), toString: () => pattern };
}

const OPTIONS: Options = {
  // Registries accept custom keywords, such as those of Kafka Connect.
  strict: false,
  logger: false,
  validateSchema: false,
  validateFormats: false,
  ownProperties: true,
  inlineRefs: false,
  code: { regExp: Object.assign(linearPattern, { code: 'linearPattern' }) },
};

function ajvFor(schema: unknown) {
  const draft = isObject(schema) ? String(schema.$schema) : '';
  if (draft.includes('2020-12')) return new Ajv2020(OPTIONS);
  if (draft.includes('2019-09')) return new Ajv2019(OPTIONS);
  return draft.includes('draft-04') ? new draft04.default(OPTIONS) : new Ajv(OPTIONS).removeKeyword('id');
}

/** Returns a function that throws for an invalid value. It never fetches a `$ref`. */
export function validatorOf(
  schema: unknown,
  referred: readonly Source[],
  maxValues: number,
): (value: unknown) => void {
  const ajv = ajvFor(schema);
  const budget = new Budget(maxValues);
  const step = () => budget.spend(1);
  // Count each reference: forty definitions that each refer twice to the next would take days to check.
  for (const keyword of ['$ref', '$dynamicRef', '$recursiveRef']) {
    const original = ajv.getKeyword(keyword) as CodeKeywordDefinition | false;
    if (original === false) continue;
    ajv.removeKeyword(keyword).addKeyword({
      keyword,
      schemaType: 'string',
      code(context) {
        context.gen.code(_`${context.gen.scopeValue('func', { ref: step })}()`);
        original.code(context);
      },
    });
  }
  const base = isObject(schema) && typeof schema.$id === 'string' ? schema.$id : '';
  for (const { name, text } of referred)
    ajv.addSchema(parseJson(text) as AnySchema, ajv.opts.uriResolver.resolve(base, name));
  const validate = ajv.compile(schema as AnySchema);
  if ('$async' in validate) throw new Error('$async is not a JSON Schema keyword');
  return (value) => {
    budget.renew();
    if (!validate(value)) throw new Error(ajv.errorsText(validate.errors?.slice(0, 5), { dataVar: 'value' }));
  };
}
