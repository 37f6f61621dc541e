name: service
swarm: [partition, process]
