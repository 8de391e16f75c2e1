import { AddRaftVoter } from '../../messages/80_add_raft_voter.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asNodeId } from '../../model/ids.ts';
import { decidedByController } from '../decided_by_controller.ts';

/** A request without listeners gets those that the controller has registered: brokers don't tell them to clients. */
export const handleAddRaftVoter = decidedByController(
  AddRaftVoter,
  ({ controller, quorum }, request) => {
    const registered =
      request.listeners.length > 0 ? undefined : controller.listenersOf(asNodeId(request.voterId));
    if (request.listeners.length === 0 && registered === undefined) {
      const text = `Node ${request.voterId} has not registered as a controller: start it with controller in process.roles`;
      return new Failure(Errors.INVALID_REQUEST, text);
    }
    return quorum.handleAddRaftVoter({ ...request, listeners: [...(registered ?? request.listeners)] });
  },
  (_request, { code, message }) => ({ throttleTimeMs: 0, errorCode: code, errorMessage: message }),
);
