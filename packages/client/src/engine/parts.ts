import type { Identity } from '../../../basics/src/index.ts';
import type { AddressBook } from './address-book.ts';
import type { Ledger } from './ledger.ts';
import type { LinkOptions, Links } from './links.ts';
import type { Outbox } from './outbox.ts';
import type { Port } from './port.ts';
import type { Redial } from './redial.ts';
import type { SessionKeeper } from './session-keeper.ts';

/** The state of one client. The engine creates it, and shares it with the classes that handle inputs. */
export interface Parts {
  readonly port: Port;
  readonly options: LinkOptions;
  readonly book: AddressBook;
  readonly links: Links;
  readonly redial: Redial;
  readonly sessions: SessionKeeper;
  readonly ledger: Ledger;
  readonly identity: Identity;
  readonly outbox: Outbox;
}
