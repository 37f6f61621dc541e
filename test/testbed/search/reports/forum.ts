// This forum counts the visible posts of each category. With the bug, a deleted post that is moved
// to a topic of another category is subtracted from its old category a second time.
// The report is https://github.com/NodeBB/NodeBB/issues/923.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Topic = { cid: number; title: string; isLocked: boolean };
type Post = { tid: number; author: number; text: string; isDeleted: boolean };

const id = z.int().positive();
const title = z.string().min(3).max(255);
const text = z.string().min(8).max(5000);

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'forum',
    state: () => ({
      categories: table<number, { title: string; postCount: number }>(),
      topics: table<number, Topic>(),
      posts: table<number, Post>().index('topic', ({ tid }) => tid),
    }),
    caller: {
      schema: z.object({ id, isModerator: z.boolean() }),
      fromToken: (token) => ({ id: Number(token), isModerator: token === '1' }),
    },
    commands: {
      createCategory: {
        input: z.object({ title }),
        run({ categories }, { title }, { caller }) {
          if (!caller?.isModerator) return reject('FORBIDDEN');
          categories.set(categories.size + 1, { title, postCount: 0 });
          return { cid: categories.size };
        },
      },
      createTopic: {
        input: z.object({ cid: id, title, text }),
        run({ categories, topics, posts }, { cid, title, text }, { caller }) {
          if (!caller) return reject('LOG_IN');
          const category = categories.get(cid);
          if (!category) return reject('NO_CATEGORY');
          const tid = topics.size + 1;
          topics.set(tid, { cid, title, isLocked: false });
          posts.set(posts.size + 1, { tid, author: caller.id, text, isDeleted: false });
          category.postCount += 1;
          return { tid, pid: posts.size };
        },
      },
      reply: {
        input: z.object({ tid: id, text }),
        run({ categories, topics, posts }, { tid, text }, { caller }) {
          if (!caller) return reject('LOG_IN');
          const topic = topics.get(tid);
          if (!topic || topic.isLocked) return reject('NO_OPEN_TOPIC');
          posts.set(posts.size + 1, { tid, author: caller.id, text, isDeleted: false });
          categories.get(topic.cid)!.postCount += 1;
          return { pid: posts.size };
        },
      },
      lock: {
        input: z.object({ tid: id, isLocked: z.boolean() }),
        run({ topics }, { tid, isLocked }, { caller }) {
          if (!caller?.isModerator) return reject('FORBIDDEN');
          const topic = topics.get(tid);
          if (!topic) return reject('NO_TOPIC');
          topic.isLocked = isLocked;
        },
      },
      deletePost: {
        input: z.object({ pid: id }),
        run({ categories, topics, posts }, { pid }, { caller }) {
          const post = posts.get(pid);
          if (!post || post.isDeleted) return reject('NO_POST');
          if (!caller?.isModerator && caller?.id !== post.author) return reject('FORBIDDEN');
          post.isDeleted = true;
          categories.get(topics.get(post.tid)!.cid)!.postCount -= 1;
        },
      },
      restorePost: {
        input: z.object({ pid: id }),
        run({ categories, topics, posts }, { pid }, { caller }) {
          if (!caller?.isModerator) return reject('FORBIDDEN');
          const post = posts.get(pid);
          if (!post?.isDeleted) return reject('NOT_DELETED');
          post.isDeleted = false;
          categories.get(topics.get(post.tid)!.cid)!.postCount += 1;
        },
      },
      movePost: {
        input: z.object({ pid: id, tid: id }),
        run({ categories, topics, posts }, { pid, tid }, { caller }) {
          if (!caller?.isModerator) return reject('FORBIDDEN');
          const post = posts.get(pid);
          const target = topics.get(tid);
          if (!post || !target) return reject('NOT_FOUND');
          if (posts.by.topic.getAll(post.tid).length === 1) return reject('ONLY_POST');
          if (hasBug || !post.isDeleted) {
            categories.get(topics.get(post.tid)!.cid)!.postCount -= 1;
            categories.get(target.cid)!.postCount += 1;
          }
          post.tid = tid;
        },
      },
    },
    queries: {
      home: ({ categories }) => [...categories.entries({ limit: 100 })],
      thread: {
        input: z.object({ tid: id }),
        run: ({ posts }, { tid }) => posts.by.topic.getAll(tid).filter((post) => !post.isDeleted),
      },
    },
    invariants: {
      'every topic has a post': ({ topics, posts }) =>
        [...topics.keys()].every((tid) => posts.by.topic.has(tid)),
      'a category counts its visible posts'({ categories, topics, posts }) {
        const visible = [...posts.values()].filter((post) => !post.isDeleted);
        const homes = visible.map((post) => topics.get(post.tid)?.cid);
        return [...categories.entries()].every(
          ([cid, { postCount }]) => postCount === homes.filter((home) => home === cid).length,
        );
      },
    },
  });
