ssi_messages(pool_messages pool.proto)
