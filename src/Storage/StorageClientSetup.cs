using Azure.Core;

namespace Baton.Storage;

/// <summary>Has the last word on the options of every storage client of a program, the witness' too. Tests replace the transport.</summary>
public delegate void StorageClientSetup(ClientOptions client);
