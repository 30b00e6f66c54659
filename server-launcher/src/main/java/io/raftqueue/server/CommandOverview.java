package io.raftqueue.server;

import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The list of commands with which the help begins, the common ones first. Each command's own help has its details. */
final class CommandOverview {

    private static final String TEXT = """

        Get started:
          demo           Run a temporary three-node cluster
          send           Send a message, or each line of stdin
          receive        Print and remove messages
          work           Run a command for each message, with retries
          list           List the queues
          status         Show the cluster's problems and members

        Messages and jobs:
          peek           Show the first messages without removing them
          tail           Show the newest messages
          search         Find messages by their content
          find           Find a message by its name
          outcome        Show a job's progress, result or error
          cancel         Cancel a message by its name or id
          release        Make a delayed or leased message ready
          remove         Delete one message

        Dead letters:
          dead           Show dead letters
          errors         Count them by error
          redrive        Deliver them again, in the background
          requeue        Deliver one or all again, at once
          edit           Correct one and deliver it again

        Queues and topics:
          set            Show or change a queue's settings
          consumers      List who holds leases
          tenants        List the largest tenants
          subscribe      Forward a topic's messages to queues
          subscriptions  List a topic's subscribers
          unsubscribe    Stop forwarding to a queue
          move           Move messages to another queue
          purge          Delete a queue's messages
          delete         Delete a queue

        Cluster and data:
          members        List, add or remove members
          backup         Back up a running cluster
          restore        Restore a backup into a new directory
          export         Print a stopped node's messages as JSON lines
          import         Send exported lines, or any JSON values
          recover        Recover from the loss of a majority
          log            Verify or dump a stopped node's directory

        Setup:
          certs          Issue TLS certificates for the nodes
          token          Create a client token
          context        Save and select connection settings
          completion     Print a tab completion script

        Flags of a node:
        """;

    private CommandOverview() {}

    /** Replaces the generated list, which follows the flags and has a paragraph for each command. */
    static void install(CommandLine queue) {
        Map<String, CommandLine.IHelpSectionRenderer> sections = queue.getHelpSectionMap();
        sections.put(
                UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING, help -> TEXT.replace("\n", System.lineSeparator()));
        sections.remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
        sections.remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST);
    }
}
