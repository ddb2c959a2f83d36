namespace Baton.TestLibrary;

/// <summary>The real clock, for the clients that the writer links from the test library.</summary>
internal static class TestMachine
{
    public static TimeProvider Time => TimeProvider.System;
}
