namespace Baton.Core.Log.Journals;

/// <summary>The life of a channel in a node's journal, at one term. Only its writer changes it, and only downwards in this list.</summary>
public enum WriterState
{
    /// <summary>It takes appends.</summary>
    Open,

    /// <summary>Its owner has closed it. The journal holds it until it is flushed or handed over.</summary>
    Closed,

    /// <summary>It is closed, its own log is complete, and its manifest has the term. The next trim drops it.</summary>
    Released,

    /// <summary>A stopping node has handed it over, and keeps its batches in case the journal turns out damaged.</summary>
    Kept,

    /// <summary>It was kept, and the journal is damaged, so it flushes as a deposed leader.</summary>
    Rescuing,

    /// <summary>It was fenced or has failed. The next leader flushes its batches.</summary>
    Ended,
}
