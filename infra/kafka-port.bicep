// A cluster that was deployed before BATON_KAFKA existed has the port exactly if it has BATON_KAFKA_HOST.
@export()
func opensKafkaPort(kafka string, kafkaHost string) bool => empty(kafka) ? !empty(kafkaHost) : bool(kafka)
