/** How a definition answers an input that its schema refuses. */
import type { InvalidInput } from '../../codec/src/index.ts';
import { Rejection } from './rejection.ts';

export const rejectInput = ({
  message,
  issues,
}: InvalidInput): Rejection<'INVALID_INPUT', string> =>
  new Rejection('INVALID_INPUT', message, { issues });
