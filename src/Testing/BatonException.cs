namespace Baton.Testing;

/// <summary>Baton could not be found, did not start, or could not do what a test asked for. The message says why.</summary>
public sealed class BatonException(string message, Exception? inner = null) : Exception(message, inner);
