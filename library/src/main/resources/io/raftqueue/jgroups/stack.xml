<!--
  The shipped stack of the JGroups transport. The node adds its Raft protocols on top.
  Its only port is the node's Raft address. Raft does not wait for views, so a node starts alone and merges later.
-->
<config xmlns="urn:org:jgroups">
    <io.raftqueue.internal.jgroups.stack.RaftPortTransport thread_pool.min_threads="0" thread_pool.max_threads="32"
                                                           thread_pool.keep_alive_time="10000"/>
    <!-- The transport supplies the Raft addresses of the members. -->
    <TCPPING port_range="0" max_dynamic_hosts="64" discovery_rsp_expiry_time="5000"/>
    <MERGE3 min_interval="1000" max_interval="2000"/>
    <FD_ALL3 interval="1000" timeout="5000"/>
    <pbcast.NAKACK2 use_mcast_xmit="false" xmit_interval="500" xmit_table_num_rows="4" xmit_table_msgs_per_row="64"
                    log_discard_msgs="false" log_not_found_msgs="false"/>
    <UNICAST3 xmit_interval="500" xmit_table_num_rows="4" xmit_table_msgs_per_row="64" conn_close_timeout="10000"
              log_not_found_msgs="false"/>
    <pbcast.STABLE/>
    <pbcast.GMS join_timeout="1" max_join_attempts="1" leave_timeout="100" view_ack_collection_timeout="200"
                print_local_addr="false" log_collect_msgs="false" log_view_warnings="false"/>
</config>
