import { errorMessage } from '../../../../base/error-message.ts';
import { type ChosenDecoder, chosenDecoder } from '../../../../formats/chosen/decoder.ts';
import type { Formats } from '../../../api/records.ts';
import { ConsoleError } from '../../common/console-error.ts';

export type ChosenDecoders = Partial<Record<'key' | 'value', ChosenDecoder>>;

export async function decodersOf(formats: Formats = {}): Promise<ChosenDecoders> {
  const decoders: ChosenDecoders = {};
  for (const part of ['key', 'value'] as const) {
    const choice = formats[part];
    if (choice === undefined) continue;
    decoders[part] = await chosenDecoder(choice).catch((error: unknown) => {
      if (choice.name !== 'proto') throw error;
      throw new ConsoleError(
        'BAD_INPUT',
        `the .proto file of the ${part}s cannot be used: ${errorMessage(error)}`,
      );
    });
  }
  return decoders;
}
